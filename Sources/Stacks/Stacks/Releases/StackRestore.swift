/// What would come back of a removed stack: the answer to `POST /cluster/stacks/NAME/restore/plan`.
package struct StackRestore: Codable, Sendable {
    /// The backup whose state has it.
    package var backupID: String
    package var services: [String]
    /// The release that had left the stack half deployed when it was saved; nil if it was not.
    package var failedRelease: Int?
    /// The services that it had then, and that do not come back; nil for none.
    package var omitted: [String]?
    /// True if the stack has keys, now or in the backup.
    package var hasKeys: Bool?

    package init(backupID: String, services: [String]) {
        self.backupID = backupID
        self.services = services
    }

    enum CodingKeys: String, CodingKey {
        case backupID = "BackupID"
        case services = "Services"
        case hasKeys = "HasKeys"
        case failedRelease = "FailedRelease"
        case omitted = "Omitted"
    }
}
