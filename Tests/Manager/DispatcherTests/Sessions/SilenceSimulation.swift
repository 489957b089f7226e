import Model
import Platform
import Store
import TestSupport

@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

/// `Liveness` with the default heartbeat, among nodes `n1`, `n2`, ... that send heartbeats and probes. The leader runs on `n1`.
struct SilenceSimulation {
    private static let step: Duration = .milliseconds(250)

    let cluster: TestCluster
    private let ids: [String]
    private var liveness: Liveness
    private var random: Seeded
    private(set) var now = Duration.zero
    private var nextLook: Duration? = .zero
    private var nextHeartbeats: [String: Duration] = [:]
    /// The nodes whose daemon does not run, and those whose host is off or has no link.
    var deadDaemons: Set<String> = []
    var lostHosts: Set<String> = []
    /// Whether the leader's host reaches no other.
    var isLeaderCutOff = false
    /// When each node was first marked down.
    private(set) var downAt: [String: Duration] = [:]
    private(set) var probeRequests = 0

    init(nodes: Int, seed: UInt64 = 1) async throws {
        let cluster = try await TestCluster()
        try await cluster.change(Cluster.self, "cluster") { $0.spec.dispatcher = nil }
        for number in 1...nodes {
            try await cluster.addNode("n\(number)", address: "192.0.2.\(number)")
        }
        self.cluster = cluster
        ids = (1...nodes).map { "n\($0)" }
        random = Seeded(seed)
        liveness = Liveness(cluster.snapshot, begin: .zero)
        for id in ids { nextHeartbeats[id] = .milliseconds(Int.random(in: 0..<2_000, using: &random)) }
        try await run(for: .seconds(Int.random(in: 20...25, using: &random)))
        probeRequests = 0
    }

    func status(_ id: String) -> NodeStatus? { cluster.snapshot.get(Node.self, id)?.status }

    /// Stops the leader for a while. Its first check comes before it reads any heartbeat, and the agents take a second to return.
    mutating func pauseLeader(for duration: Duration) {
        now += duration
        for id in ids { nextHeartbeats[id] = now + .seconds(1) }
    }

    /// Begins a new term.
    mutating func replaceLeader() {
        liveness = Liveness(cluster.snapshot, begin: now)
        nextLook = now
        for id in ids { nextHeartbeats[id] = now + .seconds(2) }
    }

    mutating func run(for duration: Duration) async throws {
        let end = now + duration
        while now < end {
            now += Self.step
            if let due = nextLook, due <= now { try await look() }
            for id in ids where isConnected(id) && nextHeartbeats[id, default: .zero] <= now {
                liveness.heard(id, at: now)
                nextHeartbeats[id] = now + DispatchLimits.heartbeatPeriod * Double.random(in: 0.9...1.1, using: &random)
                // A registration wakes the check.
                if status(id)?.state != .ready { nextLook = now }
            }
        }
    }

    private func reaches(_ from: String, _ to: String) -> Bool {
        !lostHosts.contains(to) && (from == to || !isLeaderCutOff || from != "n1" && to != "n1")
    }

    private func isConnected(_ id: String) -> Bool { !deadDaemons.contains(id) && reaches("n1", id) }

    private mutating func look() async throws {
        let connected = Set(ids.filter { isConnected($0) && liveness.hasHeard(of: $0) })
        let findings = liveness.look(cluster.snapshot, at: now, isConnected: connected.contains)
        nextLook = liveness.scheduleLook(at: now, isConnected: connected.contains).map { now + $0 }
        for case (let witness, .probe(let nodes, let nanoseconds)) in findings.probes {
            probeRequests += 1
            let answering = nodes.keys.filter { reaches(witness, $0) }
            liveness.hostsAnswered(answering, requestedAt: .nanoseconds(nanoseconds), at: now)
        }
        for (node, mark) in findings.marks {
            try await cluster.change(Node.self, node.id) { mark.apply(to: &$0.status) }
            if case .down = mark, downAt[node.id] == nil { downAt[node.id] = now }
            nextLook = now
        }
    }
}
