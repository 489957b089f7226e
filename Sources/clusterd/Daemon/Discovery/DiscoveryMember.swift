import Discovery
import HTTP
import Model
import Platform
import Raft
import Store
import Synchronization

/// A manager as the discovery API sees it.
final class DiscoveryMember: DiscoveryCluster {
    let catalog: CatalogAPI?
    /// Takes registrations while this member leads.
    let catalogWriter: LeaderCatalogWriter
    let store: Store
    let proposer: any Proposer
    let watches: WatchHub
    let sessions: SessionKeeper
    let access: KnownAccess
    let nodeName: String
    private let raft: RaftNode
    private let leading = Mutex<Term?>(nil)
    private let cleaning = KeyedJobs<Term>()
    private let time: any TimeSource
    private let contacts: Mutex<Contacts>
    private let authority: @Sendable () async throws -> ClusterAuthority

    /// The monotonic time of the last message from each other member.
    private struct Contacts {
        var heard: [NodeID: Duration] = [:]
        var leader: NodeID?
        let start: Duration
    }

    init(
        store: Store, raft: RaftNode, proposer: any Proposer, loop: EventLoop, nodeName: String, access: KnownAccess,
        node: DiscoveryNode, authority: @escaping @Sendable () async throws -> ClusterAuthority
    ) {
        self.store = store
        self.raft = raft
        self.access = access
        time = loop.time
        contacts = Mutex(Contacts(start: time.monotonic))
        catalog = node.catalogAPI
        catalogWriter = LeaderCatalogWriter(store: store, proposer: proposer, keeper: node.catalog)
        watches = WatchHub(store: store, loop: loop)
        self.nodeName = nodeName
        self.proposer = proposer
        sessions = SessionKeeper(store: store, proposer: proposer, catalog: node.catalog, time: time)
        self.authority = authority
    }

    /// The term that this member leads and whose beginning it has applied; nil if there is none.
    func lead(in term: Term?) {
        leading.withLock { $0 = term }
        cleaning.cancelAll()
        guard let term else { return sessions.rest() }
        sessions.lead()
        cleaning.start(term) { [catalogWriter, time] in await catalogWriter.removeLeftovers(on: time) }
    }

    var isLeading: Bool {
        guard let term = leading.withLock({ $0 }) else { return false }
        return raft.leadingTerm == term && isSound
    }

    var holdsLease: Bool {
        guard let term = leading.withLock({ $0 }) else { return false }
        return raft.holdsLease(in: term) && isSound
    }

    /// Its state is to be believed, as far as anybody knows.
    var isSound: Bool { raft.isSound }

    var knowsLeader: Bool { raft.knowsLeader }

    var servers: [ClusterServer] {
        let status = raft.status
        let isLeading = status.leader == raft.id
        let configuration = status.configuration
        return (configuration.voters + configuration.learners).map { member in
            let match = status.followers.first { $0.id == member.id }?.match ?? 0
            return ClusterServer(
                id: "\(member.id)", address: member.address, isLeader: member.id == status.leader,
                isVoter: configuration.voters.contains(member),
                isReachable: member.id == raft.id || !isLeading || status.reachable.contains(member.id),
                lastIndex: member.id == raft.id ? status.lastIndex : match)
        }
    }

    /// A message of the member came in.
    func heard(of member: NodeID) { contacts.withLock { $0.heard[member] = time.monotonic } }

    var lastContact: Duration {
        if raft.leadingTerm != nil { return .zero }
        let status = raft.status
        return contacts.withLock { contacts in
            // Where none is known, it counts since the last one.
            if let leader = status.leader { contacts.leader = leader }
            let last = contacts.leader.flatMap { contacts.heard[$0] } ?? contacts.start
            return max(.zero, time.monotonic - last)
        }
    }

    func confirmLeadership() async throws { _ = try await raft.readIndex() }

    func forward(_ request: HTTPRequest) async throws -> HTTPResponse {
        try await ClusterForwarding(noLeader: Self.noLeader, time: time) { [self] in
            let authority = try await authority()
            guard case .here = authority else { return authority }
            // It has become the leader meanwhile.
            return .here { [self] in await DiscoveryAPI(cluster: self).respond(to: $0) }
        }.respond(to: request)
    }

    /// As Consul says it, and its clients look for.
    static let noLeader = HTTPError(
        .internalServerError,
        "No cluster leader: too few managers are online. Make sure that more than half of them are online, then try again. "
            + "Use ?stale to read what this manager knows.")
}
