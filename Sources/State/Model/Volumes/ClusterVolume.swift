public import Platform

/// The managers' record of a volume or folder on one node, with the slots that are bound to it. It outlives services and stacks.
public struct ClusterVolume: ClusterObject {
    public static let table = "volume"

    /// Whether the volume exists on its node.
    public enum State: String, Codable, Sendable {
        /// A task was assigned that will create it. The record counts only as long as that task does.
        case expected
        /// A user has chosen the node, and the next task there will create it.
        case requested
        case present
        /// It was gone when the node came back, although no command removed it.
        case missing
    }

    /// A mount through which a slot has last used the volume.
    public struct Use: Codable, Sendable, Equatable {
        public var slot: String
        public var serviceID: String
        /// The volume's name, or a path in the folder.
        public var source: String
        /// The path in the container.
        public var target: String

        public init(of source: String, at target: String, by task: ClusterTask) {
            slot = task.slotName
            serviceID = task.serviceID
            self.source = source
            self.target = target
        }
    }

    /// The restore of a backup. The node finds the replaced data by these values.
    public struct Restore: Codable, Sendable, Equatable {
        public var operationID: String
        /// When it began. All volumes that one undo brings back have the same time. See `VolumeOperation.restoreTime`.
        public var time: Timestamp
        /// The time in the name of a directory that was set aside.
        public var setAsideAt: Timestamp
        /// When the last operation began that has replaced the data. A repeated restore changes only this.
        public var replacedAt: Timestamp
        /// The node that has the replaced data, if the backup was restored on another one.
        public var previousNodeID: String?

        public init(by operation: VolumeOperation) {
            operationID = operation.id
            time = operation.restoreTime
            setAsideAt = operation.createdAt
            replacedAt = operation.createdAt
            previousNodeID = operation.sourceID == operation.targetID ? nil : operation.sourceID
        }

        enum CodingKeys: String, CodingKey {
            case operationID = "OperationID"
            case time = "Time"
            case setAsideAt = "SetAsideAt"
            case replacedAt = "ReplacedAt"
            case previousNodeID = "PreviousNodeID"
        }
    }

    /// The mount of a database that an automatic rollback has changed back, after the database had run on the new source.
    public struct LeftWrites: Codable, Sendable, Equatable {
        /// The source that has the writes.
        public var source: String
        /// The source to which the database has returned.
        public var previous: String

        public init(in source: String, returningTo previous: String) {
            self.source = source
            self.previous = previous
        }

        /// Names both sources, and the command for each choice.
        public var warning: String {
            let words = [previous, source].map { $0.contains(byte: " ") ? "\"\($0)\"" : $0 }.joined(separator: " ")
            return
                "an automatic rollback returns a database to its older files in \(previous). Its writes during the failed update "
                + "are only in \(source). To continue with them, run 'clusterctl volume replace --empty \(words)' and deploy again; "
                + "writes since the rollback then stay in \(previous). To continue without them, run "
                + "'clusterctl volume replace --copy \(words)'"
        }

        enum CodingKeys: String, CodingKey {
            case source = "Source"
            case previous = "Previous"
        }
    }

    /// See `id(_:on:)`.
    public let id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    public let nodeID: String
    /// Kept for messages after the node is removed.
    public var hostname: String
    /// See `VolumeReport.engineID`; nil until the node has reported the volume.
    public var engineID: String?
    public var volume: NodeVolume
    public var state: State
    /// The slots that used it last, such as `db.1`; sorted.
    public var slots: [String] = []
    /// Whether a user has given its data up, so that no slot goes to its node for it. Nil for no.
    public var isReleased: Bool?
    /// After the restore of a cluster: the `VolumeBackup` that another node is to restore in its place.
    public var awaitedBackup: String?
    /// The slots that must load a dump since this volume was restored; nil for none.
    public var loads: [DumpLoad]?
    /// The mounts of `slots` whose data is here. One ends when a task has run with something else at its target.
    public var uses: [Use]?
    /// Users' decisions about mounts that are going to get another source.
    public var replacements: [VolumeReplacement]?
    /// The last restore, until it is undone.
    public var lastRestore: Restore?
    /// Set by an automatic rollback, until a user makes a choice about this volume.
    public var leftWrites: LeftWrites?

    public var name: String? { nil }

    /// Whether its database has gone on in another place by a user's choice, and has not come back. False for anonymous volumes.
    public var isSuperseded: Bool { volume.owner == nil && replacements?.contains { $0.usedAt != nil } == true }

    public init(_ volume: NodeVolume, on node: Node, state: State, at now: Timestamp) {
        id = Self.id(volume.name, on: node.id)
        createdAt = now
        updatedAt = now
        nodeID = node.id
        hostname = node.description.hostname
        self.volume = volume
        self.state = state
    }

    /// The ID of the record of a volume.
    public static func id(_ name: String, on nodeID: String) -> String { "\(nodeID)/\(name)" }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case nodeID = "NodeID"
        case hostname = "Hostname"
        case engineID = "EngineID"
        case volume = "Volume"
        case state = "State"
        case slots = "Slots"
        case isReleased = "Released"
        case awaitedBackup = "AwaitedBackup"
        case loads = "Loads"
        case uses = "Uses"
        case replacements = "Replacements"
        case lastRestore = "LastRestore"
        case leftWrites = "LeftWrites"
    }
}
