import Model
import Platform
import Raft
import Synchronization

/// Raft's transport: a link to each other member. Raft repeats what is lost, so a full link drops the newest message instead of
/// waiting.
final class RaftLinks: Transport, Sendable {
    /// Between two attempts to connect to a voter that nothing is sent to.
    private static let openInterval: Duration = .seconds(2)
    /// Between two checks while all voters are connected.
    private static let checkInterval: Duration = .seconds(10)

    private let links: ClusterLinks
    /// Where members are whom this one's configuration does not name yet: a new member's is empty when it first answers.
    private let known: [ManagerEndpoint]
    /// Where members are that moved, until the configuration has their new address.
    private let whereabouts: Whereabouts
    private let state = Mutex<[NodeID: RaftLink]>([:])
    /// Told of members at whose address nobody listens any more.
    private let whenRefused = Mutex<(@Sendable (NodeID) -> Void)?>(nil)

    /// Told that a member has refused this one, because the cluster has removed it.
    private let whenRemoved = Mutex<(@Sendable (NodeID, String) -> Void)?>(nil)
    private let isSilenced = Atomic(false)

    init(links: ClusterLinks, known: [ManagerEndpoint], whereabouts: Whereabouts = Whereabouts()) {
        self.links = links
        self.known = known
        self.whereabouts = whereabouts
    }

    /// Has `body` told of members at whose address nobody listens any more, though there was a channel to them.
    func onRefusal(_ body: @escaping @Sendable (NodeID) -> Void) { whenRefused.withLock { $0 = body } }

    /// Calls `body` with a member and its address each time that this one is refused there as removed from the cluster.
    func onRemoval(_ body: @escaping @Sendable (NodeID, String) -> Void) { whenRemoved.withLock { $0 = body } }

    /// Sends nothing from now on, so that this member neither votes nor leads.
    func silence() {
        isSilenced.store(true, ordering: .relaxed)
        close()
    }

    func send(_ message: Message, to peer: NodeID, address: String?) {
        link(to: peer, address: address)?.send(message.encoded())
    }

    /// Opens a channel to a member, unless there is one.
    func prepare(_ peer: NodeID, address: String) { link(to: peer, address: address)?.prepare() }

    /// Keeps channels to all other voters, until the task is cancelled. Followers send each other nothing before an election, and
    /// then a new channel would wait among the handshakes of all agents. Their round trips set the pace of elections.
    func keepOpen(between raft: RaftNode) async {
        await ControlLoop(to: "connect to the other managers", on: links.loop.time).run {
            let others = raft.status.configuration.voters.filter { $0.id != raft.id }
            let closed = others.filter { link(to: $0.id, address: $0.address)?.isOpen != true }
            for voter in closed { prepare(voter.id, address: voter.address) }
            raft.adapt(
                toRoundTrip: others.compactMap { link(to: $0.id, address: $0.address)?.roundTrip }.max() ?? .zero)
            return closed.isEmpty && raft.knowsLeader ? Self.checkInterval : Self.openInterval
        }
    }

    /// Replaces all open channels by channels with the node's present certificate. The other members close a channel when its
    /// certificate or root ends. If all links of a leader needed a handshake at that moment, busy followers would elect another.
    func reconnect() async {
        await withDiscardingTaskGroup { group in
            for link in state.withLock({ Array($0.values) }) {
                group.addTask(executorPreference: links.loop) { await link.reconnect() }
            }
        }
    }

    private func link(to peer: NodeID, address: String?) -> RaftLink? {
        state.withLock { state in
            guard !isSilenced.load(ordering: .relaxed),
                let address = address ?? state[peer]?.address ?? known(peer) ?? whereabouts.addresses(of: peer).first
            else { return nil }
            if let link = state[peer], link.address == address { return link }
            state[peer]?.close()
            let others = { @Sendable [whereabouts] in whereabouts.addresses(of: peer) }
            let link = RaftLink.open(links, to: peer, at: address, or: others) { [weak self] in
                self?.whenRefused.withLock { $0 }?(peer)
            } onRemoval: { [weak self] address in
                self?.whenRemoved.withLock { $0 }?(peer, address)
            }
            state[peer] = link
            return link
        }
    }

    private func known(_ peer: NodeID) -> String? {
        known.first { peer.incarnation(of: $0.nodeID) != nil }?.address
    }

    func close() {
        let all = state.withLock { state in
            defer { state = [:] }
            return Array(state.values)
        }
        for link in all { link.close() }
    }
}
