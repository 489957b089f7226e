import Platform
import Synchronization

/// Nodes whose cluster port another node could not reach. For a while, the leader relays what they send.
final class ClosedPorts: Sendable {
    private enum Limits {
        /// After this time a direct connection is tried again, because the port may have been opened.
        static let time: Duration = .seconds(300)
        static let nodes = 10_000
    }

    /// The nodes, each with the time up to which its port counts as closed.
    private let nodes = Mutex<[String: Duration]>([:])
    private let time: any TimeSource

    init(time: any TimeSource) { self.time = time }

    func note(_ nodeID: String) {
        nodes.withLock { nodes in
            if nodes.count >= Limits.nodes { nodes = [:] }
            nodes[nodeID] = time.monotonic + Limits.time
        }
    }

    func contains(_ nodeID: String) -> Bool { nodes.withLock { $0[nodeID].map { time.monotonic < $0 } ?? false } }
}
