public import Platform

/// What nodes need to reach the nodes of other sites. All nodes get the same.
public struct SiteMap: Codable, Sendable, Equatable {
    /// The most nodes of a cluster that has several sites. Each node has a tunnel to each node of another site.
    public static let memberLimit = 500

    /// A node that can have tunnels.
    public struct Member: Codable, Sendable, Equatable {
        public var nodeID: String
        /// See `Node.site`.
        public var site: String?
        public var isManager: Bool
        /// The announced address of its cluster port.
        public var clusterHost: IPv4Address
        /// The announced address of its overlay networks.
        public var dataPath: IPv4Address
        public var end: SiteEnd

        public init(
            nodeID: String, site: String?, isManager: Bool, clusterHost: IPv4Address, dataPath: IPv4Address,
            end: SiteEnd
        ) {
            self.nodeID = nodeID
            self.site = site
            self.isManager = isManager
            self.clusterHost = clusterHost
            self.dataPath = dataPath
            self.end = end
        }
    }

    /// Sorted by node ID. Empty while no node needs a tunnel.
    public var members: [Member]
    /// The public addresses of nodes behind NAT. Nodes accept overlay packets only from these, and from the tunnel addresses of their
    /// networks. Nil until a leader has sent them: a node then accepts all senders.
    public var otherSenders: [IPv4Address]?

    /// How nodes probe their overlay paths; nil if they are not to.
    public var probing: Probing?

    /// The settings of the probes between nodes.
    public struct Probing: Codable, Sendable, Equatable {
        /// The seconds between two rounds. They grow with the cluster, because all nodes may probe the same one.
        public var seconds: Int
        /// Always empty. Release 0.6.0 requires the field.
        private var skipped: [String] = []

        public init(seconds: Int) { self.seconds = seconds }
    }

    public init(members: [Member] = [], otherSenders: [IPv4Address]? = nil) {
        self.members = members
        self.otherSenders = otherSenders
    }

    /// The member with this ID.
    public subscript(nodeID: String) -> Member? { members.first { $0.nodeID == nodeID } }
}
