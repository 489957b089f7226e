/// What the recovery of a cluster has done with one volume or bind mount.
public struct RecoveredPlace: Codable, Sendable, Equatable {
    /// The outcome for the data.
    public enum State: String, Codable, Sendable {
        case restoring
        case restored
        /// It has survived on its host, and was not replaced by its backup.
        case kept
        /// Its backup is restored when its host joins.
        case waiting
        /// A user has kept it out of backups.
        case excluded
        case missing
        case damaged
    }

    /// The most places that `BackupConfiguration.recoveredPlaces` stores.
    public static let limit = 1_000

    /// The name of the volume, or the path of the directory.
    public var name: String
    /// The host that had it when the backup was made.
    public var hostname: String
    public var state: State
    public var note: String?
    /// For the files of a database: the slot that rebuilds them from its dump.
    public var loadingSlot: String?

    public init(_ volume: NodeVolume, of hostname: String, _ state: State, note: String? = nil) {
        name = volume.shortName
        self.hostname = hostname
        self.state = state
        self.note = note
    }

    /// Whether both describe the same volume.
    public func isSame(as other: RecoveredPlace) -> Bool { name == other.name && hostname == other.hostname }

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case hostname = "Hostname"
        case state = "State"
        case note = "Note"
        case loadingSlot = "LoadingSlot"
    }
}
