import Model
import Overlay
import Platform
import Raft
import Synchronization

/// Where members are, as far as this node knows better than the cluster's state: its own address, the paths to other
/// sites, and the addresses where managers were found.
///
/// Found addresses are only tried, never believed: whoever answers there has to prove who it is.
final class Whereabouts: Sendable {
    enum Limits {
        /// Found addresses that are remembered, the newest ones.
        static let found = 64
    }

    private struct Own: Equatable {
        let endpoint: ManagerEndpoint
        let dataPath: IPv4Address
        let problem: String?
    }

    private struct State {
        var own: Own?
        var paths = SitePaths()
        /// The newest first.
        var found: [ManagerEndpoint] = []
    }

    private let state = Mutex(State())

    /// This node, and where others reach its cluster port.
    var own: ManagerEndpoint? { state.withLock { $0.own?.endpoint } }

    /// Where this node's tunnels end.
    var dataPath: IPv4Address? { state.withLock { $0.own?.dataPath } }

    /// Woken when `paths` has changed.
    let pathChanges = Signal()

    /// How nodes of other sites are reached.
    var paths: SitePaths {
        get { state.withLock { $0.paths } }
        set {
            state.withLock { $0.paths = newValue }
            pathChanges.wake()
        }
    }

    /// Why other nodes do not reach this one there, where it knows that.
    var problem: String? { state.withLock { $0.own?.problem } }

    /// Notes where this node is now.
    ///
    /// - Returns: whether that is news.
    @discardableResult
    func place(_ nodeID: String, at place: NodePlace, problem: String?) -> Bool {
        let own = Own(
            endpoint: ManagerEndpoint(nodeID: nodeID, address: "\(place.advertise)"), dataPath: place.dataPath,
            problem: problem)
        return state.withLock { state in
            defer { state.own = own }
            return state.own != own
        }
    }

    /// Addresses that managers called from, or that other members named.
    var found: [ManagerEndpoint] { state.withLock { $0.found } }

    /// Remembers where managers may be. What is no address is left out.
    func note(_ managers: [ManagerEndpoint]) {
        let news = managers.prefix(Limits.found).filter { SocketAddress.parse($0.address)?.port != nil }
        guard !news.isEmpty else { return }
        state.withLock { state in
            let news = news.filter { $0.nodeID != state.own?.endpoint.nodeID }
            state.found = Array((news + state.found.filter { !news.contains($0) }).prefix(Limits.found))
        }
    }

    /// Where the member was found.
    func addresses(of member: NodeID) -> [String] {
        found.filter { member.incarnation(of: $0.nodeID) != nil }.map(\.address)
    }

    /// The same managers, this node at the address that it has now.
    func corrected(_ managers: [ManagerEndpoint]) -> [ManagerEndpoint] {
        guard let own else { return managers }
        return managers.map { $0.nodeID == own.nodeID ? own : $0 }
    }
}
