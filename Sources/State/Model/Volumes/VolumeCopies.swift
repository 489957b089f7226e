public import Platform

/// Which node writes to a volume of the driver `martlet`, and which nodes keep standby copies of it.
public struct VolumeCopies: ClusterObject {
    public static let table = "volume-copies"

    /// A node that keeps a standby copy.
    public struct Standby: Codable, Sendable, Equatable {
        /// What the node has, or is to do.
        public enum State: String, Codable, Sendable {
            /// Its first copy is not complete yet.
            case pending
            case complete
            /// It is to delete its copy.
            case dropping
        }

        public var nodeID: String
        public var state: State

        public init(nodeID: String, state: State) {
            self.nodeID = nodeID
            self.state = state
        }
    }

    /// The volume's lineage: the ID that its data has on all nodes. Unrelated volumes may have the same name.
    public let id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    /// The volume as its primary node has described it.
    public var volume: NodeVolume
    /// The node whose containers may use it. Nil if it was removed, or if only standby copies are known.
    public var primaryID: String?
    /// The `VolumeReport.engineID` of that node, by which it is known when it joins again.
    public var engineID: String?
    public var standbys: [Standby] = []
    /// Whether a command has removed it. The object goes with its last copy.
    public var isRemoved = false

    public var name: String? { nil }
    public var settings: VolumeSettings { VolumeSettings(stored: volume.options) }

    public init(id: String, _ volume: NodeVolume, at now: Timestamp) {
        self.id = id
        self.volume = volume
        createdAt = now
        updatedAt = now
    }

    /// The state of a node's standby copy; nil if it keeps none.
    public subscript(standby nodeID: String) -> Standby.State? {
        get { standbys.first { $0.nodeID == nodeID }?.state }
        set {
            standbys.removeAll { $0.nodeID == nodeID }
            if let newValue { standbys.append(Standby(nodeID: nodeID, state: newValue)) }
            standbys.sort { $0.nodeID < $1.nodeID }
        }
    }
}
