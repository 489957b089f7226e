import Glibc
import Platform

/// The event loops of a daemon: each a thread.
struct Loops: Sendable {
    /// The Engine API's connections.
    let api: EventLoop
    /// Accepts the discovery API's connections, and wakes who waits for a change.
    let discovery: EventLoop
    /// Serve them; `discovery` is the first.
    let discoveryWorkers: LoopPool
    /// Connections between nodes.
    let cluster: EventLoop
    /// Opens connections to the other managers, and sends what Raft's own thread could not. Work for agents must not delay this.
    let peers: EventLoop
    /// Containers and their monitors.
    let agent: EventLoop
    /// The clock of all loops, and of the whole daemon.
    let time: any TimeSource

    private enum Limits {
        static let discoveryWorkers = 8
        /// The connections on each thread from which all processors serve them. One thread would bound the rate of reads.
        static let discoveryCrowd = 32
    }

    init(time: any TimeSource) throws {
        self.time = time
        api = try EventLoop(name: "api", time: time)
        discovery = try EventLoop(name: "discovery", time: time)
        // A few clients are served by half of the processors, which leaves the others to Raft.
        let workers = max(1, min(Limits.discoveryWorkers, sysconf(Int32(_SC_NPROCESSORS_ONLN))))
        discoveryWorkers = LoopPool(
            try [discovery] + (1..<workers).map { try EventLoop(name: "discovery-\($0)", time: time) },
            steady: workers / 2,
            crowd: Limits.discoveryCrowd)
        cluster = try EventLoop(name: "cluster", time: time)
        peers = try EventLoop(name: "peers", time: time)
        agent = try EventLoop(name: "agent", time: time)
    }
}
