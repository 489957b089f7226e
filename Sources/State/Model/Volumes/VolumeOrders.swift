/// All that the leader wants of a node's volumes. Each message replaces the one before.
public struct VolumeOrders: Codable, Sendable, Equatable {
    /// The node that gets them.
    public var nodeID: String
    /// The operations of which it is the source or the target.
    public var operations: [VolumeOperation] = []
    /// The volumes of the driver `martlet` that it has, or keeps a copy of.
    public var copies: [VolumeCopies] = []
    /// The nodes that it fetches data from, by node ID.
    public var peers: [String: Peer] = [:]
    /// The CSI volumes that it claims.
    public var csi: [CSIOrder] = []
    /// Nil unless it is restoring a backup.
    public var backups: BackupRepository?
    /// Nil if there are none.
    public var folders: FolderOrders?
    /// The data on the node that the cluster still needs.
    public var needs: VolumeNeeds?

    /// A node that sends data.
    public struct Peer: Codable, Sendable, Equatable {
        public var hostname: String
        /// Its cluster port.
        public var endpoint: ManagerEndpoint

        public init(hostname: String, endpoint: ManagerEndpoint) {
            self.hostname = hostname
            self.endpoint = endpoint
        }
    }

    public init(nodeID: String) { self.nodeID = nodeID }
}

/// The volumes of a node that services need, also while these are stopped or asleep.
public struct VolumeNeeds: Codable, Sendable, Equatable {
    /// Those that any service names, or has used before a change of its mounts.
    public var named: Set<String> = []
    /// For those that have the present data of a slot: one such slot.
    public var bound: [String: String] = [:]

    public init() {}
}

/// What changes too often for the replicated state. Only the leader keeps it, in memory.
public struct VolumeActivity: Codable, Sendable, Equatable {
    /// The bytes that the node has received for each operation, by its ID.
    public var received: [String: Int64] = [:]
    /// The age of each complete standby copy in milliseconds, by lineage.
    public var ages: [String: Int64] = [:]
    /// Why a standby copy does not follow, or why the node's own volume cannot be written, by lineage.
    public var problems: [String: String] = [:]
    /// The bytes that the running backup has read.
    public var backedUp: Int64?

    public init() {}
}
