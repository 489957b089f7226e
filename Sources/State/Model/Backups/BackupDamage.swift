public import Platform

/// Damage that was found in the target of backups. The backups of one volume share their data, so it puts all earlier ones in doubt.
public struct BackupDamage: Codable, Sendable, Equatable {
    /// How much is known about the damage to one backup.
    public enum Extent: String, Codable, Sendable {
        /// It has failed to be read.
        case damaged
        /// Another backup of the same data has, and this one was not read since.
        case suspect
    }

    /// The steps by which the leader repairs a target.
    public enum Repair: String, Codable, Sendable {
        case needsIndex = "needs-index"
        /// Each backup reads all files again and is verified, until a backup of the whole cluster has passed.
        case needsBackup = "needs-backup"
    }

    /// The last attempt to read a backup whole, by a check, a drill or a restore.
    public struct Reading: Codable, Sendable, Equatable {
        public var time: Timestamp
        public var isDamaged: Bool

        public init(at time: Timestamp, isDamaged: Bool) {
            self.time = time
            self.isDamaged = isDamaged
        }
    }

    /// The `subject` of damage that restic has reported without naming a snapshot. It puts all earlier backups in doubt.
    public static let wholeTarget = "the target"

    /// The volume with its node, the state and the images, or `wholeTarget`.
    public var subject: String
    public var foundAt: Timestamp
    public var message: String

    public init(to subject: String, foundAt: Timestamp, message: String) {
        self.subject = subject
        self.foundAt = foundAt
        self.message = String(message.prefix(600))
    }
}
