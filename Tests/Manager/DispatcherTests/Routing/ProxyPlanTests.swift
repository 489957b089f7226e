import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct ProxyPlanTests {
    private func targets(_ world: World, _ route: String) -> [ProxyRoute.Target] {
        AssignmentPlan(world.snapshot).proxies.table.routes[route]?.targets ?? []
    }

    @Test func serviceWithoutANetworkJoinsThatOfTheProxyAndKeepsItsTasksWhenRoutesChange() throws {
        var world = try World(seed: 30, nodes: 2)
        try world.route("web", "a.test:80")
        try world.settle()
        let tasks = world.running("web")
        let network = try #require(world.snapshot.named(Network.self, Network.proxyName).first).id
        #expect(tasks.map { $0.networksAttachments?.map(\.network.id) } == [[network], [network]])
        try world.route("web", "b.test:81")
        try world.settle()
        #expect(targets(world, "a.test").isEmpty)
        #expect(targets(world, "b.test").map { "\($0.taskID):\($0.port)" } == tasks.map { "\($0.id):81" })
    }

    @Test func onlyChosenNodesWithHAProxyRunIt() throws {
        var world = try World(seed: 30, nodes: 4)
        for node in ["node1", "node2"] {
            try world.change(Node.self, node) { $0.abilities?.append(.haproxy) }
        }
        #expect(AssignmentPlan(world.snapshot).proxies.nodeIDs.isEmpty)
        try world.route("web", "a.test:80")
        try world.commit { transaction in
            var configuration = transaction.proxyConfiguration
            configuration.settings.constraints = ["node.hostname!=node2"]
            try transaction.put(configuration)
        }
        let plan = AssignmentPlan(world.snapshot).proxies
        #expect(plan.nodeIDs == ["node1"] && plan.nodes.lacking == ["node3", "node4"])
    }

    @Test func canaryIsMarkedAndGetsNoRequestsFromTheStartOfItsRollback() throws {
        var world = try World(seed: 30, nodes: 2)
        let labels = [Label.canary.name: "1"]
        try world.route("web", "a.test:80", labels: labels)
        try world.settle()
        try world.route("web", "a.test:80", labels: labels) { $0.taskTemplate.containerSpec?.image = "bb:2" }
        try world.settle()
        let (canaries, others) = (
            targets(world, "a.test").filter(\.isCanary), targets(world, "a.test").filter { !$0.isCanary }
        )
        #expect(canaries.map { world.snapshot.get(ClusterTask.self, $0.taskID)?.spec.containerSpec?.image } == ["bb:2"])
        let now = world.now
        try world.apply("web") { try $0.rollBack($1, at: now) }
        #expect(targets(world, "a.test") == others && others.count == 1)
    }

    @Test(arguments: [NodeStatus(state: .down), NodeStatus(state: .unknown, because: .daemonStopped)])
    func addressesThatAnAbsentProxyKnowsAreNotGivenOutUntilItsNodeReturns(status: NodeStatus) throws {
        var world = try World(seed: 30, nodes: 2)
        for node in ["node1", "node2"] {
            try world.change(Node.self, node) { $0.abilities?.append(.haproxy) }
        }
        // 13 addresses: two for the proxies, and one for each service.
        try world.change(Network.self, "appnet") { $0.ipam.config = [.init(subnet: "10.9.0.0/28")] }
        func onFirstNode(_ spec: inout ServiceSpec) {
            spec.taskTemplate.networks = [.init(target: "appnet")]
            spec.taskTemplate.placement = .init(constraints: ["node.hostname==node1"])
        }
        func addresses(_ service: String) -> Set<IPv4Address> {
            Set(world.running(service).flatMap { $0.networksAttachments ?? [] }.flatMap(\.prefixes).map(\.address))
        }
        try world.route("web", "a.test:80", change: onFirstNode)
        try world.settle()
        let known = Set(targets(world, "a.test").map(\.address))
        #expect(known.count == 2)

        // One target ends before the leader notices that the node is away, and the other afterwards.
        world.machines["node2"]?.isUp = false
        try world.route("web", "a.test:80") { $0.mode = .replicated(1) }
        try world.route("admin", "b.test:80") {
            onFirstNode(&$0)
            $0.mode = .replicated(9)
        }
        for _ in 0..<20 {
            try world.reconcile()
            try world.stepAgents()
        }
        try world.change(Node.self, "node2") { $0.status = status }
        try world.route("web", "a.test:80") { $0.mode = .replicated(0) }
        for _ in 0..<3 {
            try world.settle()
            try world.changeLeader()
        }
        try world.settle()
        #expect(addresses("admin").count == 7 && addresses("admin").isDisjoint(with: known))
        let reasons = world.snapshot.newTasks.compactMap(\.status.error)
        #expect(reasons.count == 2 && reasons.allSatisfy { $0.contains("2 kept for the proxies") })

        world.machines["node2"]?.isUp = true
        try world.change(Node.self, "node2") { $0.status = NodeStatus(state: .ready) }
        try world.reconcile()
        #expect(world.snapshot.newTasks.count == 2, "the addresses rest until the proxy has the new table")
        world.elapsed += .seconds(30)
        try world.settle()
        #expect(addresses("admin").isSuperset(of: known))
        #expect(world.snapshot.get(Network.self, "appnet")?.withheld == nil)
    }

    /// A proxy that gets only the changes has the table of a new plan at every step, and only tasks that are ready.
    @Test(arguments: [1, 2, 3] as [UInt64])
    func proxiesFollowUpdatesFailuresAndChangesOfTheLeader(seed: UInt64) throws {
        var world = try World(seed: seed, nodes: 3)
        world.failures = 2
        var (plan, proxy, served) = (AssignmentPlan?.none, ProxyTable?.none, Set<String>())
        for step in 0..<150 {
            if step % 12 == 0 {
                let name = world.random.chance(50) ? "web" : "api"
                try world.route(name, "\(name).test:\(80 + step % 5)" + (step % 24 == 0 ? ",\(name).test/x:90" : "")) {
                    $0.taskTemplate.containerSpec?.image = "bb:\(step / 36)"
                }
            } else if world.random.chance(3) {
                try world.changeLeader()
                plan = nil
            }
            try world.reconcile()
            try world.stepAgents()
            let next = AssignmentPlan(world.snapshot, after: plan)
            var table = proxy ?? ProxyTable()
            for message in next.proxies.changes(since: plan == nil ? nil : proxy) { table.apply(message) }
            (plan, proxy) = (next, table)
            #expect(table.routes == AssignmentPlan(world.snapshot).proxies.table.routes, "step \(step)")
            for route in table.routes.values {
                let tasks = Set(route.targets.map(\.taskID))
                #expect(tasks.isSubset(of: world.running(route.serviceID).map(\.id)), "step \(step)")
                served.formUnion(tasks)
            }
        }
        #expect(served.count > 4)
    }
}
