import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Monitoring
@testable import Planning
@testable import Releases

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct SleepPolicyTests {
    private func expectOrder(_ shop: SleepingShop) {
        #expect(shop.containers("web").isEmpty || !shop.world.running("shop_db").isEmpty)
    }

    @Test func idleStackStopsAndWakesInTheOrderOfItsDependencies() throws {
        var shop = try SleepingShop()
        try shop.run(seconds: 35)
        #expect(shop.isAwake)
        try shop.run(seconds: 60, check: expectOrder)
        #expect(shop.isAsleep)
        #expect(AssignmentPlan(shop.world.snapshot).proxies.table.routes["a.test"]?.sleep == .asleep)
        try shop.visit()
        try shop.run(seconds: 20, check: expectOrder)
        #expect(shop.isAwake)
        #expect(AssignmentPlan(shop.world.snapshot).proxies.table.routes["a.test"]?.sleep == .awake)
    }

    @Test func sleepingTaskKeepsItsNodeAndItsReservation() throws {
        var shop = try SleepingShop(nodes: 1)
        try shop.world.route("rival", nil) {
            $0.taskTemplate.resources = .init(reservations: Resources(nanoCPUs: nil, memoryBytes: 5 << 30))
        }
        try shop.run(seconds: 100) { #expect($0.world.running("rival").isEmpty) }
        #expect(shop.isAsleep)
        try shop.visit()
        try shop.run(seconds: 20)
        #expect(shop.isAwake)
    }

    @Test func taskThatMovesDuringItsSleepPassesOnItsPorts() throws {
        var shop = try SleepingShop(nodes: 3)
        try shop.run(seconds: 100)
        try #require(shop.isAsleep)
        func held() throws -> ClusterTask {
            try #require(shop.world.snapshot.tasks(ofService: "shop_db").first { $0.desiredState == .ready })
        }
        var container = TaskStatus.ContainerStatus(containerID: "db")
        container.closedPorts = [5432]
        let firstID = try held().id
        try shop.world.change(ClusterTask.self, firstID) { $0.status.containerStatus = container }
        // The simulated agents report no ports, so the second move relies on those that the task was created with.
        for _ in 0..<2 {
            let former = try held()
            try shop.world.change(Node.self, former.nodeID ?? "") { $0.spec.availability = .drain }
            try shop.run(seconds: 20)
            let task = try held()
            #expect(task.nodeID != former.nodeID && task.formerPorts == [5432])
        }
    }

    @Test func tasksRunUntilAllProxiesHoldTheirRequests() throws {
        var shop = try SleepingShop()
        let tasks = shop.containers("web") + shop.containers("db")
        shop.proxiesFollow = false
        try shop.run(seconds: 100)
        #expect(shop.phase("web") == .closing)
        try shop.visit()
        try shop.run(seconds: 3)
        #expect(shop.isAwake && shop.containers("web") + shop.containers("db") == tasks)
    }

    @Test func stackStaysAwakeWhileItIsUsedOrAProxyIsNotHeard() throws {
        for facts in [SleepPolicy.Facts(usedServices: ["shop_web"]), SleepPolicy.Facts(hearsAllProxies: false)] {
            var shop = try SleepingShop()
            shop.facts = facts
            try shop.run(seconds: 100)
            shop.facts = .init()
            try shop.run(seconds: 55) { #expect($0.isAwake) }
            try shop.run(seconds: 45)
            #expect(shop.isAsleep)
        }
    }

    @Test func idleTimeBeginsWhenASlowStartHasEnded() throws {
        var shop = try SleepingShop()
        try shop.run(seconds: 90)
        shop.world.unhealthy = ["web"]
        try shop.visit()
        try shop.run(seconds: 100)
        try #require(shop.phase("web") == .starting)
        shop.world.unhealthy = []
        try shop.run(seconds: 10)
        try shop.run(seconds: 45) { #expect($0.isAwake) }
        try shop.run(seconds: 50)
        #expect(shop.isAsleep)
    }

    @Test func stackWithAFailingServiceStaysAwake() throws {
        var shop = try SleepingShop()
        shop.world.broken = ["worker"]
        try shop.add("worker")
        try shop.run(seconds: 120) { #expect($0.isAwake) }
    }

    @Test func requestsStopWaitingForAServiceThatFailsThreeTimes() throws {
        var shop = try SleepingShop()
        try shop.run(seconds: 90)
        shop.world.broken = ["web"]
        try shop.visit()
        try shop.run(seconds: 8)
        #expect(shop.phase("web") != .awake)
        try shop.run(seconds: 60)
        #expect(shop.phase("web") == .awake)
    }

    @Test func serviceThatHangsOnWakingRaisesAnAlertWhenRequestsStopWaiting() throws {
        var shop = try SleepingShop()
        var survey = ClusterSurvey()
        func alerts() -> [String] {
            survey.findings(
                in: shop.world.snapshot, .init(members: [], usage: UsageBoard().figures), at: shop.world.now
            )
            .filter { $0.alert.object.name == "shop_web" && $0.delay == .zero }.map(\.alert.reason)
        }
        try shop.run(seconds: 90)
        #expect(shop.isAsleep && alerts().isEmpty)
        shop.world.unhealthy = ["web"]
        try shop.visit()
        try shop.run(seconds: 20)
        let task = try #require(shop.containers("web").first)
        try shop.world.change(ClusterTask.self, task.id) { $0.status.failedCheck = "exit code 7" }
        try shop.run(seconds: 260)
        #expect(shop.phase("web") == .starting && alerts().isEmpty)
        try shop.run(seconds: 40)
        #expect(shop.phase("web") == .awake)
        #expect(alerts() == ["shop_web runs 0 of 1 tasks. shop_web.1: health check: exit code 7"])
    }

    @Test func requestsWaitForADependencyWhoseNodeWasLostWhileItWasClosing() throws {
        var shop = try SleepingShop()
        try shop.add("db", labels: [Label.sleep.name: "60s", Label.lostNode.name: "wait"]) {
            $0.taskTemplate.resources = .init(reservations: Resources(nanoCPUs: nil, memoryBytes: 5 << 30))
        }
        for _ in 0..<200 where shop.phase("web") != .asleep { try shop.step() }
        let node = try #require(shop.containers("db").first?.nodeID)
        try shop.world.change(Node.self, node) { $0.status.state = .down }
        try shop.visit()
        try shop.run(seconds: 30) { #expect($0.phase("web") != .awake) }
    }

    @Test func stackGoesOnRunningIfItsSuccessorsCannotBePrepared() throws {
        var shop = try SleepingShop()
        shop.world.missing = ["web"]
        try shop.run(seconds: 190) { #expect($0.containers("web").count == 1 && $0.containers("db").count == 1) }
        #expect(shop.isAwake && shop.world.snapshot.tasks(ofService: "shop_web").count == 2)
    }

    @Test func jobWakesOnlyItsDependenciesAndWaitsForThem() throws {
        var shop = try SleepingShop()
        shop.world.finite = ["job"]
        try shop.add("job", labels: [Label.schedule.name: "*/4 * * * *"]) {
            $0.mode?.replicated = nil
            $0.mode?.replicatedJob = .init(maxConcurrent: 1, totalCompletions: 1)
        }
        try shop.run(seconds: 120)
        #expect(shop.isAsleep)
        try shop.run(seconds: 130) {
            #expect($0.containers("job").isEmpty || !$0.world.running("shop_db").isEmpty)
            #expect($0.phase("web") == .asleep)
        }
        #expect(shop.world.snapshot.tasks(ofService: "shop_job").map(\.status.state) == [.complete])
        try shop.run(seconds: 90)
        #expect(shop.isAsleep)
    }

    @Test func backupCommandWakesOnlyItsService() throws {
        var shop = try SleepingShop()
        try shop.run(seconds: 90)
        shop.facts.backedUpServices = ["shop_db"]
        try shop.run(seconds: 10)
        #expect(shop.world.running("shop_db").count == 1 && shop.phase("web") == .asleep)
    }

    @Test func changeOfOneServiceWakesTheStackAlsoUnderANewLeader() throws {
        var shop = try SleepingShop()
        try shop.run(seconds: 90)
        try shop.add("web", route: "a.test:80") { $0.taskTemplate.containerSpec?.image = "web:2" }
        shop.policy = SleepPolicy()
        try shop.run(seconds: 40, check: expectOrder)
        #expect(shop.isAwake && shop.containers("web").first?.spec.containerSpec?.image == "web:2")
    }

    @Test func stackWakesAndLosesItsStateWhenTheLabelIsRemoved() throws {
        var shop = try SleepingShop()
        try shop.run(seconds: 90)
        try shop.add("db")
        try shop.run(seconds: 30)
        #expect(shop.world.snapshot.services(with: .sleep).isEmpty && shop.world.running("shop_web").count == 1)
    }

    /// Visits and new leaders come at random moments, many of them while the stack falls asleep or wakes.
    @Test(arguments: 1...3 as ClosedRange<UInt64>) func routeIsOpenOnlyWhileAllServicesRun(seed: UInt64) throws {
        var shop = try SleepingShop(seed: seed)
        var random = SeededRandom(seed: seed)
        try shop.add("db", labels: [Label.sleep.name: "2s"])
        try shop.run(seconds: 30)
        var phases: Set<ServiceSleep.Phase?> = []
        for _ in 0..<250 {
            if random.chance(3) { shop.policy = SleepPolicy() }
            if random.chance(8) { try shop.visit() } else { try shop.step() }
            phases.insert(shop.phase("web"))
            guard shop.phase("web") == .awake else { continue }
            #expect(shop.world.running("shop_web").count == 1 && shop.world.running("shop_db").count == 1)
        }
        #expect(phases.isSuperset(of: [.awake, .closing, .asleep, .starting]))
        shop.facts.usedServices = ["shop_web"]
        try shop.run(seconds: 20)
        #expect(shop.isAwake && shop.stack.services.allSatisfy { shop.stack.activeTasks(of: $0).count == 1 })
    }

    @Test func publishedPortsAndPossibleCallersAreObstacles() throws {
        var shop = try SleepingShop()
        let join = { (spec: inout ServiceSpec) in spec.taskTemplate.networks = [.init(target: "appnet")] }
        try shop.add("api", change: join)
        #expect(shop.obstacle == nil)
        try shop.world.route("other", nil, change: join)
        #expect(shop.obstacle?.hasPrefix("others on the network app may call shop_api") == true)
        try shop.world.change(Service.self, "shop_api") { $0.spec.labels?["martlet.allow.from"] = "stack,proxy" }
        #expect(shop.obstacle == nil)
        try shop.run(seconds: 120)
        #expect(shop.isAsleep)
        try shop.world.change(Service.self, "shop_api") { $0.spec.endpointSpec = .init(ports: [.init(targetPort: 80)]) }
        try shop.run(seconds: 120)
        #expect(shop.isAwake && shop.obstacle == "shop_api publishes a port")
    }

    @Test(arguments: ["soon", "0s", "721h", "-1m", ""]) func wrongTimeIsRefused(text: String) throws {
        var shop = try SleepingShop()
        #expect(throws: Refusal.self) { try shop.add("web", labels: [Label.sleep.name: text]) }
    }
}
