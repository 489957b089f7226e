/// What would come back of a removed stack: the answer to `POST /cluster/stacks/NAME/restore/plan`.
package struct StackRestore: Codable, Sendable {
    /// The backup whose state has it.
    package var backupID: String
    package var services: [String]

    package init(backupID: String, services: [String]) {
        self.backupID = backupID
        self.services = services
    }

    enum CodingKeys: String, CodingKey {
        case backupID = "BackupID"
        case services = "Services"
    }
}
