import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ManagerTestSupport
@testable import Planning

/// Tasks that have to leave their node. `InvariantWatch` checks in each round that no serving task stops without a successor, and that a
/// slot which stops first never has two containers.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct MoveTests {
    enum Event: CaseIterable {
        case drain, shutdown, changedLabel

        func begin(in world: inout World) throws {
            try world.change(Node.self, "node1") { node in
                switch self {
                case .drain: node.spec.availability = .drain
                case .shutdown: node.isShuttingDown = true
                case .changedLabel: node.spec.labels = ["retired": "true"]
                }
            }
        }
    }

    /// Two nodes, with all tasks on node1. The other node is paused.
    private func world(seed: UInt64 = 5, _ add: (inout World) throws -> Void) throws -> World {
        var world = try World(seed: seed, nodes: 2)
        try world.change(Node.self, "node2") { $0.spec.availability = .pause }
        try add(&world)
        try world.settle()
        return world
    }

    private func web(
        replicas: UInt64 = 3, _ update: UpdateConfig = UpdateConfig(), seed: UInt64 = 5, hasPlace: Bool = true,
        change: (inout ServiceSpec) -> Void = { _ in }
    ) throws -> World {
        var world = try world(seed: seed) { world in
            try world.add("web", replicas: replicas, placement: Placement(constraints: ["node.labels.retired!=true"])) {
                $0.updateConfig = update
                change(&$0)
            }
        }
        if hasPlace { try activate("node2", &world) }
        return world
    }

    private func activate(_ node: String, _ world: inout World) throws {
        try world.change(Node.self, node) { $0.spec.availability = .active }
    }

    private func ids(_ world: World, _ service: String = "web") -> Set<String> { Set(world.running(service).map(\.id)) }

    private func live(_ world: World) -> [ClusterTask] {
        world.snapshot.tasks(ofService: "web").filter { !$0.status.state.isTerminal }
    }

    private func run(_ world: inout World, steps: Int = 150, _ check: (World) throws -> Void = { _ in }) throws {
        for _ in 0..<steps {
            try world.reconcile()
            try check(world)
            try world.stepAgents()
        }
    }

    @Test(arguments: Event.allCases, [("start-first", 1, 3), ("stop-first", 1, 2), ("stop-first", 2, 1)])
    func aMoveFollowsTheOrderAndParallelismOfUpdates(event: Event, settings: (String, Int, Int)) throws {
        let (order, parallelism, serving) = settings
        var world = try web(UpdateConfig(parallelism: UInt64(parallelism), order: order))
        try event.begin(in: &world)
        var (fewest, most) = (3, 3)
        try run(&world) { world in
            fewest = min(fewest, world.running("web").count)
            most = max(most, live(world).count { $0.desiredState <= .running })
        }
        #expect(fewest == serving && most == 3 + parallelism)
        #expect(world.spread("web") == ["node2": 3])
    }

    @Test(arguments: 1...8 as ClosedRange<UInt64>, ["start-first", "stop-first"])
    func aLeaderThatIsLostBetweenTwoWritesLosesNoMove(seed: UInt64, order: String) throws {
        var world = try web(UpdateConfig(order: order), seed: seed)
        try Event.drain.begin(in: &world)
        for _ in 0..<150 {
            try world.reconcile(batches: 1, size: 1)
            if world.random.chance(15) { try world.changeLeader() }
            try world.stepAgents()
            #expect(world.running("web").count >= (order == "start-first" ? 3 : 2))
        }
        try world.settle()
        #expect(world.spread("web") == ["node2": 3] && live(world).count == 3)
    }

    @Test(arguments: [Event.drain, .changedLabel])
    func aTaskWithoutAnotherPlaceKeepsRunningAndSaysWhy(event: Event) throws {
        var world = try web(hasPlace: false)
        let before = ids(world)
        try event.begin(in: &world)
        try world.settle()
        #expect(ids(world) == before)
        #expect(world.running("web").allSatisfy { $0.status.reason == .cannotMove })
        #expect(
            world.running("web").allSatisfy { $0.status.error?.hasPrefix("cannot move: no suitable node (") == true })
        try activate("node2", &world)
        try world.settle()
        #expect(world.spread("web") == ["node2": 3] && live(world).allSatisfy { $0.status.error == nil })
    }

    @Test func aCancelledDrainLeavesNothingBehind() throws {
        var world = try web(hasPlace: false)
        let before = ids(world)
        try Event.drain.begin(in: &world)
        try world.settle()
        try activate("node1", &world)
        try world.settle()
        #expect(Set(world.snapshot.tasks(ofService: "web").map(\.id)) == before)
        #expect(live(world).allSatisfy { $0.status.error == nil })
    }

    @Test(arguments: [RestartPolicy.Condition.any, .none])
    func stopAllStopsTasksWithoutAnotherPlaceUntilTheNodeIsActive(condition: RestartPolicy.Condition) throws {
        var world = try web(hasPlace: false) { $0.taskTemplate.restartPolicy = RestartPolicy(condition: condition) }
        try world.change(Node.self, "node1") {
            $0.spec.availability = .drain
            $0.spec.labels = [Label.drainStopsAll.name: "true"]
        }
        try world.settle()
        #expect(live(world).map(\.status.state) == [.pending, .pending, .pending])
        try activate("node1", &world)
        try world.settle()
        #expect(world.spread("web") == ["node1": 3])
    }

    @Test func aMoveCountsForNoRestartPolicy() throws {
        var never = try web { $0.taskTemplate.restartPolicy = RestartPolicy(condition: RestartPolicy.Condition.none) }
        try Event.drain.begin(in: &never)
        try never.settle()
        #expect(never.spread("web") == ["node2": 3])

        var once = try web(replicas: 1, hasPlace: false) { $0.taskTemplate.restartPolicy?.maxAttempts = 1 }
        try fail(&once)
        let restarts = once.running("web").first?.restartedAt
        try activate("node2", &once)
        try Event.drain.begin(in: &once)
        try once.settle()
        #expect(restarts?.count == 1 && once.spread("web") == ["node2": 1])
        #expect(once.running("web").first?.restartedAt == restarts)
    }

    private func fail(_ world: inout World) throws {
        let (id, now) = (try #require(world.running("web").first).id, world.now)
        try world.change(ClusterTask.self, id) { $0.status = TaskStatus(timestamp: now, state: .failed) }
        try world.settle()
    }

    @Test func workThatCompletesDuringAMoveIsNotRepeated() throws {
        var world = try web(replicas: 1, hasPlace: false) { $0.taskTemplate.restartPolicy?.condition = .onFailure }
        try Event.drain.begin(in: &world)
        try world.settle()
        world.finite = ["bb:1"]
        try world.settle()
        #expect(world.snapshot.tasks(ofService: "web").map(\.status.state) == [.complete])
    }

    @Test(arguments: ["start-first", "stop-first"]) func anImageThatTheOtherNodeLacksStopsNoTask(order: String) throws {
        var world = try web(UpdateConfig(order: order))
        let before = ids(world)
        world.missing = ["bb:1"]
        try Event.drain.begin(in: &world)
        var attempts: Set<String> = []
        try run(&world, steps: 200) { attempts.formUnion(live($0).filter { $0.movesFrom != nil }.map(\.id)) }
        #expect(ids(world) == before && world.running("web").allSatisfy { $0.status.reason == .cannotMove })
        #expect((4...8).contains(attempts.count), "the attempts go on, less and less often")
        world.missing = []
        try run(&world, steps: 200)
        #expect(world.spread("web") == ["node2": 3])
    }

    @Test(arguments: [RestartPolicy.Condition.any, .none])
    func aProgramThatFailsOnTheOtherNodeCostsOneReplica(condition: RestartPolicy.Condition) throws {
        var world = try web { $0.taskTemplate.restartPolicy?.condition = condition }
        world.broken = ["bb:1"]
        try Event.drain.begin(in: &world)
        try run(&world)
        #expect(world.spread("web") == ["node1": 2])
        #expect(world.running("web").allSatisfy { $0.status.reason == .cannotMove })
    }

    @Test func aMoveDuringAPausedUpdateKeepsTheVersionThatWorks() throws {
        var web = try UpdatedService()
        web.world.missing = ["bb:2"]
        try web.deploy("bb:2")
        try web.world.settle()
        try Event.drain.begin(in: &web.world)
        try web.world.settle()
        #expect(
            web.state == "paused" && web.images == ["bb:1", "bb:1", "bb:1"] && web.world.spread("web")["node1"] == nil)
    }

    @Test func anUpdateReachesATaskThatCannotMove() throws {
        var world = try web(replicas: 1) { $0.taskTemplate.placement = Placement(constraints: ["node.id==node1"]) }
        try Event.drain.begin(in: &world)
        try world.settle()
        try world.updateService("web") { $0.taskTemplate.placement = nil }
        try world.settle()
        #expect(world.spread("web") == ["node2": 1] && live(world).count == 1)
    }

    @Test(arguments: [Event.drain, .shutdown], [true, false])
    func dependentsStopFirstAndGlobalServicesLast(event: Event, hasPlace: Bool) throws {
        var world = try world { world in
            try world.add("a_agent", mode: .global)
            for (name, needs) in [("a_cache", nil), ("a_api", "cache"), ("a_web", "api,cache")] {
                var labels = [StackLabel.name: "a"]
                labels[Label.dependsOn.name] = needs
                try world.add(name, labels: labels)
            }
        }
        if hasPlace { try activate("node2", &world) }
        try event.begin(in: &world)
        var order: [String] = []
        try run(&world) { world in
            let stopping = world.snapshot.tasks(onNode: "node1").filter { $0.desiredState > .running }
            #expect(stopping.count { !$0.status.state.isTerminal } <= 1)
            order += stopping.map(\.serviceName).filter { !order.contains($0) }
        }
        #expect(order == (hasPlace || event == .shutdown ? ["a_web", "a_api", "a_cache", "a_agent"] : ["a_agent"]))
    }

    @Test(arguments: [true, false]) func aDrainFollowsTheDependenciesOfAGlobalServiceAndEndsACycle(isCycle: Bool) throws
    {
        var world = try world { world in
            let labels = { (needs: String) in [StackLabel.name: "a", Label.dependsOn.name: needs] }
            try world.add("a_edge", mode: .global, labels: labels("web"))
            try world.add("a_web", labels: labels("api"))
            try world.add("a_api", labels: labels("cache"))
            try world.add("a_cache", labels: labels(isCycle ? "web" : "absent"))
        }
        try activate("node2", &world)
        try Event.drain.begin(in: &world)
        var order: [String] = []
        try run(&world) { world in
            let stopping = world.snapshot.tasks(onNode: "node1").filter { $0.desiredState > .running }
            order += stopping.map(\.serviceName).filter { !order.contains($0) }
        }
        #expect(order.count == 4)
        if !isCycle { #expect(order == ["a_edge", "a_web", "a_api", "a_cache"]) }
    }

    // MARK: Silent nodes

    @Test func aTaskThatStopsFirstKeepsItsPlaceWhileItsNodeCannotHearOfTheStop() throws {
        var world = try web(replicas: 1)
        let before = ids(world)
        try world.change(Node.self, "node1") { $0.status.state = .unknown }
        try Event.drain.begin(in: &world)
        try run(&world) { #expect($0.snapshot.tasks(onNode: "node1").map(\.desiredState) == [.running]) }
        #expect(ids(world) == before && live(world).count == 2)
        try world.change(Node.self, "node1") { $0.status.state = .ready }
        try world.settle()
        #expect(world.spread("web") == ["node2": 1])
    }

    @Test(arguments: ["start-first", "stop-first"])
    func tasksOfASilentNodeGetTheirSuccessorsAtOnceAndStopWhenTheseAreReady(order: String) throws {
        var world = try web(UpdateConfig(order: order))
        let before = ids(world)
        world.unhealthy = ["bb:1"]
        try world.stop("node1")
        try world.reconcile()
        #expect(world.snapshot.tasks(onNode: "node2").count == 3)
        try world.settle()
        #expect(ids(world) == before)
        world.unhealthy = []
        try world.settle()
        #expect(world.spread("web") == ["node2": 3])
    }

    @Test(arguments: [true, false]) func aNodeThatReturnsFirstKeepsItsTasks(hasPlace: Bool) throws {
        var world = try web(hasPlace: hasPlace)
        let before = ids(world)
        world.unhealthy = ["bb:1"]
        try world.stop("node1")
        try world.settle()
        try world.restart("node1")
        world.unhealthy = []
        try world.settle()
        #expect(Set(world.snapshot.tasks(ofService: "web").map(\.id)) == before && ids(world) == before)
    }

    @Test func aNodeThatReturnsWithoutItsContainersLeavesTheSuccessorsAlone() throws {
        var world = try web(replicas: 1)
        let old = try #require(ids(world).first)
        world.unhealthy = ["bb:1"]
        try world.stop("node1")
        try world.settle()
        let successors = Set(world.snapshot.tasks(onNode: "node2").map(\.id))
        try world.restart("node1")
        try world.reconcile()
        try world.change(ClusterTask.self, old) {
            $0.status.state = .failed
            $0.status.reason = .lost
        }
        world.unhealthy = []
        try world.settle()
        #expect(ids(world) == successors && successors.count == 1)
    }

    @Test func scalingDownKeepsTheTaskWhoseNodeIsUp() throws {
        var world = try World(seed: 5, nodes: 2)
        try world.add("web", replicas: 2, placement: Placement(maxReplicas: 1))
        try world.settle()
        let (first, second) = (live(world).first { $0.slot == 1 }, live(world).first { $0.slot == 2 })
        try world.stop(try #require(first?.nodeID))
        try world.settle()
        try world.updateService("web") { $0.mode = .replicated(1) }
        try world.settle()
        #expect(world.running("web").map(\.id) == [second?.id])
    }
}
