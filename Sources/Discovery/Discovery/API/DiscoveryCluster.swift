public import HTTP
public import Store

/// A node's contact to the leader, which all answers report.
public protocol LeaderContact: Sendable {
    /// Some member leads, as far as this node knows.
    var knowsLeader: Bool { get }
    /// Since this node heard of the leader; zero on the leader itself.
    var lastContact: Duration { get }
}

/// The member that the discovery API runs on.
public protocol DiscoveryCluster: LeaderContact {
    var store: Store { get }
    var proposer: any Proposer { get }
    /// Wakes those who wait for a change of the store.
    var watches: WatchHub { get }
    /// Keeps the time of sessions while this member leads.
    var sessions: SessionKeeper { get }
    /// Answers about nodes and services; nil if they are not known.
    var catalog: CatalogAPI? { get }
    /// All members of the consensus group.
    var servers: [ClusterServer] { get }
    /// This node's name.
    var nodeName: String { get }
    /// This member leads, and its state shows all that was committed before it did.
    var isLeading: Bool { get }
    /// This member leads, and by its lease nobody else can have been elected: what its state shows afterwards includes all that was
    /// acknowledged before. False also where it is not known.
    var holdsLease: Bool { get }
    /// Returns once the state shows everything that was acknowledged before the call; throws where this member is not the leader.
    func confirmLeadership() async throws
    /// Has the leader answer, where it is another member or is being elected.
    func forward(_ request: HTTPRequest) async throws -> HTTPResponse
}

extension DiscoveryCluster {
    public var catalog: CatalogAPI? { nil }

    /// Has the command replicated; the state's revision then, and what the command says.
    func propose(_ command: Command) async throws -> (revision: UInt64, output: [UInt8]) {
        try CommandResult(decoding: try await proposer.propose(command.encoded)).get()
    }
}
