import Compose
import Model
import Platform
import Store

@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning
@testable import Releases

/// A simulated cluster with the stack `shop`, in which `web` has a route and depends on `db`. It has a leader that runs `SleepPolicy`.
struct SleepingShop {
    var world: World
    var policy = SleepPolicy()
    var facts = SleepPolicy.Facts()
    /// Whether the proxies confirm each table.
    var proxiesFollow = true
    var dependencies: SleepingStack.Dependencies = [
        "shop_web": ["shop_db": .healthy], "shop_job": ["shop_db": .started],
    ]

    init(seed: UInt64 = 60, nodes: Int = 2) throws {
        world = try World(seed: seed, nodes: nodes)
        try add("db", labels: [Label.sleep.name: "60s"]) {
            $0.taskTemplate.resources = .init(reservations: Resources(nanoCPUs: nil, memoryBytes: 5 << 30))
        }
        try add("web", route: "a.test:80")
        try run(seconds: 20)
    }

    /// Creates or changes a service of the stack. Its image has its name.
    mutating func add(
        _ key: String, route: String? = nil, labels: [String: String] = [:],
        change: (inout ServiceSpec) -> Void = { _ in }
    ) throws {
        try world.route("shop_\(key)", route, labels: labels.merging([StackLabel.name: "shop"]) { $1 }) {
            $0.mode = .replicated(1)
            $0.taskTemplate.containerSpec?.image = key
            change(&$0)
        }
    }

    var stack: SleepingStack {
        let snapshot = world.snapshot
        return SleepingStack(
            "shop", services: snapshot.all(Service.self) { $0.spec.stack == "shop" }, dependencies,
            ServiceGroups(snapshot),
            snapshot)
    }

    var obstacle: String? {
        var obstacles = SleepObstacles(
            world.snapshot.all(Service.self), AssignmentPlan(world.snapshot).proxies, world.snapshot)
        return obstacles.of(stack)
    }

    func phase(_ key: String) -> ServiceSleep.Phase? { world.snapshot.get(Service.self, "shop_\(key)")?.sleep?.phase }

    /// The tasks whose containers run, also those that are to stop.
    func containers(_ key: String) -> [ClusterTask] {
        world.snapshot.tasks(ofService: "shop_\(key)").filter { [.starting, .running].contains($0.status.state) }
    }

    mutating func step() throws {
        facts.followedRevision = proxiesFollow ? world.snapshot.revision : 0
        let stack = stack
        let states = policy.decide(stack, obstacle: obstacle, facts, wall: world.now, now: world.elapsed).states
        for service in stack.services where service.sleep != states[service.id] {
            try world.change(Service.self, service.id) { $0.sleep = states[service.id] }
        }
        try world.reconcile()
        try world.stepAgents()
    }

    /// - Parameter check: called after each step.
    mutating func run(seconds: Int, check: (SleepingShop) -> Void = { _ in }) throws {
        let end = world.elapsed + .seconds(seconds)
        while world.elapsed < end {
            try step()
            check(self)
        }
    }

    /// A proxy reports a request for one step.
    mutating func visit() throws {
        facts.usedServices = ["shop_web"]
        try step()
        facts.usedServices = []
    }

    var isAsleep: Bool { ["web", "db"].allSatisfy { phase($0) == .asleep && containers($0).isEmpty } }

    var isAwake: Bool { ["web", "db"].allSatisfy { phase($0) == .awake && containers($0).count == 1 } }
}
