/// What the restore of a stack's keys changes: the response to `POST /cluster/stacks/NAME/keys/restore`.
package struct KeyRestore: Codable, Sendable, Equatable {
    package var backupID: String
    /// The number of keys that get the value from the backup.
    package var written: Int
    /// The number of keys that are deleted, because the backup does not have them.
    package var deleted: Int

    package init(backupID: String, written: Int, deleted: Int) {
        self.backupID = backupID
        self.written = written
        self.deleted = deleted
    }

    enum CodingKeys: String, CodingKey {
        case backupID = "BackupID"
        case written = "Written"
        case deleted = "Deleted"
    }
}
