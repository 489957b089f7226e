/// A manager, as the consensus group knows it.
public struct ClusterServer: Sendable {
    /// In the consensus group: another one whenever the node becomes a manager again.
    public var id: String
    /// `IP:PORT`
    public var address: String
    public var isLeader: Bool
    public var isVoter: Bool
    /// Whether the leader has heard of it lately; only the leader knows.
    public var isReachable: Bool
    /// The last entry of its log, as far as this member knows; 0 where it does not.
    public var lastIndex: UInt64

    public init(
        id: String, address: String, isLeader: Bool = false, isVoter: Bool = true, isReachable: Bool = true,
        lastIndex: UInt64 = 0
    ) {
        self.id = id
        self.address = address
        self.isLeader = isLeader
        self.isVoter = isVoter
        self.isReachable = isReachable
        self.lastIndex = lastIndex
    }
}
