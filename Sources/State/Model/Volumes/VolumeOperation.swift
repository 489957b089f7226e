public import Platform

/// A change of volumes for which their tasks stop: a move, the promotion of standby copies, or the restore of a snapshot or a backup.
///
/// The data is the source's until the leader writes the phase `done`, and the target's from then on.
public struct VolumeOperation: ClusterObject {
    public static let table = "volume-operation"

    /// What happens to the volumes.
    public enum Kind: Codable, Sendable, Equatable {
        /// The plain volumes named here get the driver `martlet`, with these options.
        case move(converting: [String: [String: String]])
        case promotion(isAutomatic: Bool)
        /// Source and target are the same node.
        case restore(snapshotID: String)
        /// The target restores backups: the ID of a `VolumeBackup` for the name of each volume. It may be the source too.
        /// A folder has no entry if it comes with the backup of one that contains it.
        /// Without any entry, the volumes are emptied.
        case recovery(backups: [String: String])
        /// The only volume gets the driver `martlet` on its own node.
        case conversion(options: [String: String])
        /// The target brings back the data that a recovery has replaced, by the name of each volume. A directory inside another one has no
        /// entry. The source has the restored data, and may be the target too.
        case undo(restores: [String: ClusterVolume.Restore])
    }

    /// The phases in their order. `Course` lists those of each kind.
    public enum Phase: String, Codable, Sendable {
        /// A move waits for other moves from its node, a promotion for the end of the leases.
        case waiting
        /// The target copies while the tasks run.
        case copying
        case stopping
        /// No container uses the volumes, and the target completes its copies.
        case finishing
        case done
        case failed

        /// Whether the outcome is decided. The nodes may still have to clean up.
        public var isOver: Bool { self == .done || self == .failed }
    }

    /// A node's report that it has done its part of a phase, or has given up.
    public struct Step: Codable, Sendable, Equatable {
        public var phase: Phase
        public var error: String?
        /// In a report: see `VolumeOperation.damagedVolume`.
        public var damagedVolume: String?
        /// In a report: a message for each folder in which a recovery has found content.
        public var warnings: [String]?
        /// In a report: the folders that a recovery has kept, because they are newer than their backups.
        public var keptFolders: [String]?

        public init(_ phase: Phase, error: String? = nil) {
            self.phase = phase
            self.error = error
        }
    }

    /// The parts of volumes that a service has mounted at one path. An empty subpath stands for the whole.
    public struct Subpaths: Codable, Sendable, Equatable {
        /// At the time of the backup.
        public var saved: String
        public var current: String

        public init(saved: String, current: String) {
            self.saved = saved
            self.current = current
        }
    }

    public let id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    public let kind: Kind
    /// As the source had them at the beginning, named ones first.
    public let volumes: [NodeVolume]
    /// Empty for a promotion of copies whose primary node is not known, and for a recovery that replaces no volume.
    public let sourceID: String
    public let targetID: String
    /// Bytes a second.
    public var bandwidth = VolumeSettings.defaultBandwidth
    /// The images that the target fetches before the tasks stop.
    public var images: [String] = []
    /// For a move: the paths of the node that the tasks mount and that do not move. The target must have them.
    public var neededPaths: [String]?
    /// For a move that no user has named: the bytes of a folder beyond which it fails.
    public var folderLimit: Int64?
    /// For a recovery: true while a rollback keeps it in the phase `copying`, because its stack has not stopped yet.
    public var isHeld: Bool?
    /// For the recovery of a cluster: the times of the backups of folders. A folder that has survived with newer files stays as it is.
    public var survivorsAfter: [String: Timestamp]?
    /// For a recovery: the volumes that get only a part of their backup, or only in one part.
    public var subpaths: [String: Subpaths]?
    /// For a recovery: the dumps that are loaded after it.
    public var loads: [DumpLoad]?
    /// For a recovery: the slots whose earlier `DumpLoad` it ends.
    public var cancelledLoads: [String]?
    /// For a recovery: the times of the restores that it continues or repeats, because their dumps are not loaded yet.
    public var unfinishedRestores: [Timestamp]?
    /// When the restore began that a recovery belongs to. An undo goes back to before it.
    public var restoreTime: Timestamp { unfinishedRestores?.min() ?? createdAt }
    public var phase = Phase.waiting
    /// Why it has failed.
    public var error: String?
    /// Whether that was an error on the target.
    public var hasTargetFailed = false
    /// The name of the volume whose backup is damaged, if a recovery has failed for that.
    public var damagedVolume: String?
    /// The last step of each of the two nodes, by node ID.
    public var steps: [String: Step] = [:]

    public var name: String? { nil }

    public init(
        id: String, _ kind: Kind, _ volumes: [NodeVolume], from sourceID: String, to targetID: String, at now: Timestamp
    ) {
        self.id = id
        self.kind = kind
        self.volumes = volumes
        self.sourceID = sourceID
        self.targetID = targetID
        createdAt = now
        updatedAt = now
    }

    /// Whether it is about the volume with this lineage.
    public func concerns(lineage: String) -> Bool { volumes.contains { $0.lineage == lineage } }

    /// Whether it is about a volume of this name on a node.
    public func concerns(_ name: String, on nodeID: String) -> Bool {
        (nodeID == sourceID || nodeID == targetID) && volumes.contains { $0.name == name }
    }
}
