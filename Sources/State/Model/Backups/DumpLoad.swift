public import Platform

/// Keeps a database from serving after a restore until it has loaded its dump. It is stored on the record of a restored volume.
public struct DumpLoad: Codable, Sendable, Equatable {
    /// A pending load, as the API shows it.
    public struct Status: Codable, Sendable, Equatable {
        public var slot: String
        /// See `DumpLoad.obstacle`.
        public var obstacle: String?
        /// False while the slot has no task that could load the dump, as in a stopped stack.
        public var isUnderWay: Bool

        public init(of load: DumpLoad, isUnderWay: Bool) {
            slot = load.slot
            obstacle = load.obstacle
            self.isUnderWay = isUnderWay
        }

        enum CodingKeys: String, CodingKey {
            case slot = "Slot"
            case obstacle = "Obstacle"
            case isUnderWay = "UnderWay"
        }
    }

    /// The longest time that the command may run.
    public static let timeLimit: Duration = .seconds(6 * 3_600)

    /// The `slotName` of the database's tasks.
    public var slot: String
    /// The name of the volume whose record stores it.
    public var volume: String
    /// The container paths of the mounts that must be emptied first. Their content is set aside.
    public var files: [String]
    /// The `VolumeOperation.restoreTime` of the restore of the dump.
    public var restoredAt: Timestamp?
    /// Whether `files` hold only what an earlier, unfinished load has left. Nil for no.
    public var followsUnfinishedLoad: Bool?
    /// The operation that is emptying `files`.
    public var operationID: String?
    /// Why the database must not start, and what a user can do. Only another restore removes it.
    public var obstacle: String?

    public init(slot: String, volume: String, files: [String] = []) {
        self.slot = slot
        self.volume = volume
        self.files = files
    }

    /// Whether the data that the database had before the restore has left its mounts.
    public var hasReplacedData: Bool { files.isEmpty || followsUnfinishedLoad == true }

    /// Stops the load until a user restores the service again.
    public mutating func block(because problem: String) {
        let service = slot.lastIndex(byte: ".").map { String(slot[..<$0]) } ?? slot
        obstacle =
            "\(problem.prefix(700)). Then run 'clusterctl backup restore --service \(service)'. "
            + "With --as-is, that command starts the service without loading a dump"
    }

    enum CodingKeys: String, CodingKey {
        case slot = "Slot"
        case volume = "Volume"
        case files = "Files"
        case restoredAt = "RestoredAt"
        case followsUnfinishedLoad = "FollowsUnfinishedLoad"
        case operationID = "OperationID"
        case obstacle = "Obstacle"
    }
}

extension ServiceSpec {
    /// The command of `Label.backupLoad`; nil if it has none.
    public var loadCommand: String? { labels?[Label.backupLoad.name].flatMap { $0.isEmpty ? nil : $0 } }
}
