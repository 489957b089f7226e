import Model
import Platform
import Store

@testable import Balancing
@testable import Planning

/// A `World` whose nodes report their use, with the leader's learning and automatic moves.
struct MeasuredWorld: UsageSource {
    var world: World
    /// What each running task of a service uses.
    var uses: [String: ComputeSize] = [:]
    /// What programs use that are not tasks, by node.
    var others: [String: ComputeSize] = [:]
    var learner = NeedLearner()
    var rebalancer = AutoRebalancer()

    init(seed: UInt64 = 3, nodes: Int, isAutomatic: Bool = true) throws {
        world = try World(seed: seed, nodes: nodes)
        try world.commit { try $0.put(Rebalance(createdAt: World.start, isAutomatic: isAutomatic)) }
    }

    static func megabytes(_ count: Int64) -> ComputeSize { ComputeSize(memoryBytes: count << 20, milliCPUs: 0) }

    var usage: UsageSurvey { UsageSurvey(world.snapshot, self) }

    /// The moves of the last day, the oldest first.
    var moves: [TaskMove] {
        world.snapshot.get(Rebalance.self, Rebalance.onlyID).map { ($0.history ?? []) + $0.moves } ?? []
    }

    func of(_ task: ClusterTask) -> TaskUsage? {
        guard task.status.state == .running, let size = uses[task.serviceID] else { return nil }
        return TaskUsage(milliCPUs: Int(size.milliCPUs), memory: size.memoryBytes)
    }

    func of(node nodeID: String) -> NodeUsage? {
        guard world.machines[nodeID]?.isUp == true else { return nil }
        let tasks = world.snapshot.tasks(onNode: nodeID).compactMap { of($0)?.size }
        let total = tasks.reduce(others[nodeID] ?? .zero, +)
        return NodeUsage(milliCPUs: Int(total.milliCPUs), memory: total.memoryBytes)
    }

    /// Creates a service on the node, whatever the scheduler would prefer.
    mutating func add(
        _ id: String, using megabytes: Int64, on node: String, replicas: UInt64 = 1,
        change: (inout ServiceSpec) -> Void = { _ in }
    ) throws {
        let paused = world.snapshot.all(Node.self) { $0.id != node && $0.isActive }.map(\.id)
        for id in paused { try world.set(id, .pause) }
        try world.add(id, replicas: replicas, change: change)
        try world.settle()
        for id in paused { try world.set(id, .active) }
        uses[id] = Self.megabytes(megabytes)
    }

    /// One round of the leader's `BalancingLoop`.
    mutating func survey(after pause: Duration) throws {
        world.elapsed += pause
        var transaction = Transaction(world.snapshot, at: world.now)
        let usage = usage
        try learner.learn(from: usage, at: world.elapsed, &transaction)
        try rebalancer.plan(from: usage, at: world.elapsed, &transaction)
        try world.apply(transaction)
    }

    /// Lets time pass, with a survey in each step, and carries out the moves.
    ///
    /// - Parameter check: called after each round of the planners.
    mutating func pass(minutes: Int, step: Duration = .seconds(30), check: (World) -> Void = { _ in }) throws {
        let end = world.elapsed + .seconds(60 * minutes)
        while world.elapsed < end {
            try survey(after: step)
            for _ in 0..<200 where world.snapshot.get(Rebalance.self, Rebalance.onlyID)?.isUnderWay == true {
                try world.reconcile()
                check(world)
                try world.stepAgents()
            }
        }
    }
}
