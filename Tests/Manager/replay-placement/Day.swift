import Balancing
import Model
import Planning
import Platform
import Reconciliation
import Store

/// One day of a `ModelCluster` under the leader's planners. Tasks start and move in no time, and none is killed for memory.
struct Day {
    /// The leader takes two surveys in each sample. A real one takes 30, and so reacts sooner.
    private static let tick: Duration = .seconds(150)
    /// Ten minutes.
    private static let overloadTicks = 4
    private static let start = Timestamp(seconds: 1_800_000_000)

    /// What the nodes report during one sample.
    private struct Reports: UsageSource {
        let byService: [String: ComputeSize]

        func of(_ task: ClusterTask) -> TaskUsage? {
            guard task.status.state == .running, let size = byService[task.serviceID] else { return nil }
            return TaskUsage(milliCPUs: Int(size.milliCPUs), memory: size.memoryBytes)
        }

        func of(node nodeID: String) -> NodeUsage? { NodeUsage(milliCPUs: 0, memory: 0) }
    }

    let cluster: ModelCluster
    /// Whether the tasks of a node used more than it has for ten minutes.
    private(set) var wasOverloaded = false
    private(set) var moves = 0
    private(set) var learnedWrites = 0
    private var rehearsal = Rehearsal(Store().snapshot, at: start)
    private var learner = NeedLearner()
    private var rebalancer = AutoRebalancer()
    private let serviceIDs: [String]
    private var overloadedTicks: [String: Int] = [:]

    init(_ cluster: ModelCluster) {
        self.cluster = cluster
        serviceIDs = cluster.workloads.indices.map { "service\($0)" }
    }

    mutating func run(batch: Int) throws {
        try found()
        let morning = reports(at: 0)
        for first in stride(from: 0, to: serviceIDs.count, by: batch) {
            let indices = first..<min(first + batch, serviceIDs.count)
            let services = indices.map(service)
            try rehearsal.change { for service in services { try $0.put(service) } }
            rehearsal.settle(Set(serviceIDs[indices]))
            try survey(morning, after: .seconds(30))
        }
        for sample in 0..<Trace.samples {
            if sample == Trace.samples / 2 { try loseNode() }
            let reports = reports(at: sample)
            for _ in 0..<2 { judge(try survey(reports, after: Self.tick)) }
        }
    }

    private mutating func found() throws {
        let cluster = cluster
        try rehearsal.change { transaction in
            try transaction.put(
                Cluster(
                    id: "cluster", createdAt: Self.start, spec: ClusterSpec(name: "default"), dataPathPort: 4789,
                    defaultAddressPool: ["10.0.0.0/8"], subnetSize: 24))
            try transaction.put(Rebalance(createdAt: Self.start, isAutomatic: true))
            for (index, units) in cluster.nodes.enumerated() {
                let size = cluster.resource.size(units, other: 1_024)
                let description = NodeDescription(
                    hostname: "node\(index)", platform: .init(architecture: "x86_64", os: "linux"),
                    resources: Resources(nanoCPUs: size.milliCPUs * 1_000_000, memoryBytes: size.memoryBytes),
                    engine: EngineDescription(engineVersion: "1"), hostNetwork: HostNetwork())
                var node = Node(
                    id: "node\(index)", createdAt: Self.start, spec: NodeSpec(role: .worker), description: description,
                    status: NodeStatus(state: .ready))
                node.abilities = []
                try transaction.put(node)
            }
        }
    }

    /// A service with default settings, and without reservations.
    private func service(_ index: Int) -> Service {
        let (workload, id) = (cluster.workloads[index], serviceIDs[index])
        var container = ContainerSpec(image: "workload:1")
        if workload.hasVolume { container.mounts = [Mount(type: .volume, source: id, target: "/data")] }
        let spec = ServiceSpec(
            name: id, taskTemplate: TaskSpec(containerSpec: container), mode: .replicated(UInt64(workload.replicas)))
        return Service(id: id, createdAt: rehearsal.now, spec: spec)
    }

    private func reports(at sample: Int) -> Reports {
        let sizes = cluster.workloads.map { cluster.resource.size($0.uses[sample]) }
        return Reports(byService: Dictionary(uniqueKeysWithValues: zip(serviceIDs, sizes)))
    }

    private mutating func loseNode() throws {
        guard var node = rehearsal.state.get(Node.self, "node\(cluster.lostNode)") else { return }
        node.status.state = .down
        try rehearsal.change { try $0.put(node) }
        rehearsal.settle(Set(rehearsal.state.tasks(onNode: node.id).map(\.serviceID)))
        // A task that is placed nowhere would overload nothing.
        let serving = rehearsal.state.all(ClusterTask.self) { $0.isServing }
        precondition(serving.count == cluster.taskCount, "\(serving.count) of \(cluster.taskCount) tasks run")
        precondition(serving.allSatisfy { $0.nodeID != node.id || $0.boundVolumes != nil }, "a task was not replaced")
    }

    /// One round of the leader's `BalancingLoop`. Returns the use after its moves.
    @discardableResult private mutating func survey(_ reports: Reports, after pause: Duration) throws -> UsageSurvey {
        rehearsal.now = rehearsal.now + pause
        let (survey, elapsed) = (UsageSurvey(rehearsal.state, reports), rehearsal.now - Self.start)
        var (learner, rebalancer) = (learner, rebalancer)
        defer { (self.learner, self.rebalancer) = (learner, rebalancer) }
        learnedWrites += try rehearsal.change { try learner.learn(from: survey, at: elapsed, &$0) }
        guard try rehearsal.change({ try rebalancer.plan(from: survey, at: elapsed, &$0) }) > 0 else { return survey }
        let planned = rehearsal.state.get(Rebalance.self, Rebalance.onlyID)?.moves ?? []
        moves += planned.count
        rehearsal.settle(Set(planned.map(\.serviceID)))
        return UsageSurvey(rehearsal.state, reports)
    }

    private mutating func judge(_ survey: UsageSurvey) {
        for (id, use) in survey.nodes where rehearsal.state.isUp(id) {
            overloadedTicks[id] = use.tasks - use.size == .zero ? 0 : overloadedTicks[id, default: 0] + 1
            if overloadedTicks[id] == Self.overloadTicks { wasOverloaded = true }
        }
    }
}
