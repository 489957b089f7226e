import Foundation
import Model
import Platform
import Store
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning
@testable import Reconciliation

/// What rounds cost, printed; only where it is asked for, because a figure is not a test.
@Suite(
    .serialized, .timeLimit(.minutes(15)),
    .enabled(if: ProcessInfo.processInfo.environment["MARTLET_COST"] != nil, "set MARTLET_COST to measure"))
struct CostTests {
    private func measure(_ what: String, _ body: () throws -> Void) rethrows {
        let begin = ContinuousClock.now
        try body()
        print("cost: \(what): \(ContinuousClock.now - begin)")
    }

    private func create(_ world: inout World, _ id: String, _ replicas: UInt64) throws {
        let now = world.now
        let spec = ServiceSpec(
            name: id,
            taskTemplate: TaskSpec(
                containerSpec: ContainerSpec(image: "bb:1"), networks: [NetworkAttachmentConfig(target: "appnet")]),
            mode: .replicated(replicas))
        try world.commit { try $0.put(Service(id: id, createdAt: now, spec: spec)) }
    }

    /// As the control plane does it, without the simulation's own checks.
    private func round(_ world: inout World, _ scope: Scope, triesAll: Bool = true) throws {
        let begin = ContinuousClock.now
        let draft = world.reconciler.plan(
            world.snapshot, scope, triesAll: triesAll, now: world.now, monotonic: world.elapsed, identifiers: world.ids)
        let planned = ContinuousClock.now
        try world.apply(draft.transaction)
        if draft.transaction.count > 100 {
            print("cost:   planned in \(planned - begin), written in \(ContinuousClock.now - planned)")
        }
    }

    private func runAll(_ world: inout World) throws {
        let tasks = world.snapshot.all(ClusterTask.self)
        for start in stride(from: 0, to: tasks.count, by: Command.writesLimit) {
            try world.commit { tx in
                for var task in tasks[start..<min(start + Command.writesLimit, tasks.count)] {
                    task.status.state = .running
                    try tx.put(task)
                }
            }
        }
    }

    @Test(arguments: [(1, 50, 5), (50, 100, 100)]) func rounds(services: Int, replicas: Int, nodes: Int) throws {
        var world = try World(seed: 1, nodes: nodes)
        try world.change(Network.self, "appnet") {
            $0.ipam.config = [.init(subnet: "10.64.0.0/16", gateway: "10.64.0.1")]
        }
        for number in 0..<services { try create(&world, "s\(number)", UInt64(replicas)) }
        print("cost: \(services) services of \(replicas) on \(nodes) nodes")
        try measure("the first round: make, allocate and place all") { try round(&world, .all) }
        try runAll(&world)
        try measure("a full round that finds nothing to do") { try round(&world, .all) }
        try measure("a round of one service that finds nothing to do") { try round(&world, .services(["s0"])) }
        let now = world.now
        let first = try #require(world.snapshot.tasks(ofService: "s0").first)
        try world.change(ClusterTask.self, first.id) { $0.status = TaskStatus(timestamp: now, state: .failed) }
        try measure("a round after one task failed") { try round(&world, .services(["s0"])) }
        var plan = AssignmentPlan(world.snapshot)
        measure("the plan of all assignments") { plan = AssignmentPlan(world.snapshot) }
        var deliveries = [AssignmentDelivery](
            repeating: AssignmentDelivery(abilities: TestCluster.abilities), count: nodes)
        for number in 1...nodes { _ = deliveries[number - 1].next(plan, for: "node\(number)", at: .zero) }
        measure("the plan after another one") { plan = AssignmentPlan(world.snapshot, after: plan) }
        measure("each node's assignment and what changed in it") {
            for number in 1...nodes {
                guard case .rest = deliveries[number - 1].next(plan, for: "node\(number)", at: .zero) else {
                    Issue.record("node\(number) is told what it knows")
                    return
                }
            }
        }
    }

    /// A service of so many tasks that no node has room for, and what happens beside it.
    @Test(arguments: [10_000, 50_000] as [UInt64]) func tasksThatFitNowhere(count: UInt64) throws {
        var world = try World(seed: 1, nodes: 5)
        let now = world.now
        let spec = ServiceSpec(
            name: "large",
            taskTemplate: TaskSpec(
                containerSpec: ContainerSpec(image: "bb:1"),
                resources: ResourceRequirements(reservations: Resources(nanoCPUs: 90_000_000_000))),
            mode: .replicated(count))
        try world.commit { try $0.put(Service(id: "large", createdAt: now, spec: spec)) }
        print("cost: \(count) tasks that fit nowhere")
        try measure("the first round") { try round(&world, .all) }
        try measure("their service's next round") { try round(&world, .services(["large"])) }
        try create(&world, "small", 1)
        try measure("a round of one more service") { try round(&world, .services(["small"]), triesAll: false) }
        #expect(world.snapshot.tasks(ofService: "small").map(\.status.state) == [.assigned])
        for number in 1...2 {
            try measure("a round after a task of another service has ended, \(number)") {
                try round(&world, .services(["small"]))
            }
        }
        let plan = AssignmentPlan(world.snapshot)
        measure("the plan of all assignments") { _ = AssignmentPlan(world.snapshot, after: plan) }
    }
}
