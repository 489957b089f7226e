import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

/// Single stories of the planners, told over the simulated world without disturbance.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct ScenarioTests {
    private func world(_ mode: ServiceMode, _ restart: RestartPolicy? = nil, nodes: Int = 3) throws -> World {
        var world = try World(seed: 7, nodes: nodes)
        let spec = ServiceSpec(
            name: "web",
            taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "bb:1"), restartPolicy: restart), mode: mode)
        let now = world.now
        try world.commit { try $0.put(Service(id: "web", createdAt: now, spec: spec)) }
        try world.settle()
        return world
    }

    private func fail(_ world: inout World, _ id: String, as state: TaskState = .failed) throws {
        let now = world.now
        try world.change(ClusterTask.self, id) { $0.status = TaskStatus(timestamp: now, state: state) }
    }

    private func nodes(_ world: World) -> [String] { world.running("web").compactMap(\.nodeID).sorted() }

    @Test func anUpdateEndsThoughTheClocksOfNodesAreAhead() throws {
        var world = try world(.replicated(3))
        try world.updateService("web") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        for _ in 0..<150 {
            try world.reconcile()
            try world.stepAgents()
            let now = world.now
            for task in world.running("web") where task.status.timestamp <= now {
                try world.change(ClusterTask.self, task.id) { $0.status.timestamp = now + .seconds(3_600) }
            }
        }
        #expect(world.snapshot.get(Service.self, "web")?.updateStatus?.state == "completed")
    }

    /// The old container may take as long to stop as its grace period.
    @Test func aSlotThatIsGivenUpAndFilledAgainHasOneContainer() throws {
        var world = try world(.replicated(2))
        let old = Set(world.running("web").map(\.id))
        for replicas in [0, 2] as [UInt64] {
            try world.updateService("web") { $0.mode = .replicated(replicas) }
            for _ in 0..<3 { try world.reconcile() }
        }
        let new = world.snapshot.tasks(ofService: "web").filter { !old.contains($0.id) }
        #expect(new.map(\.desiredState) == [.ready, .ready])
        try world.settle()
        #expect(Set(world.running("web").map(\.id)) == Set(new.map(\.id)))
    }

    /// The version before the last one may still be stopping when the next one comes.
    @Test func updatesThatStartFirstHaveTwoContainersInASlotAndNotThree() throws {
        var world = try world(.replicated(1))
        for version in 2...4 {
            try world.updateService("web") { spec in
                spec.taskTemplate.containerSpec?.image = "bb:\(version)"
                spec.updateConfig = UpdateConfig(order: "start-first")
            }
            // Tasks start, and none stops.
            for _ in 0..<30 {
                try world.reconcile()
                let started = world.snapshot.tasks(ofService: "web").filter {
                    (.starting ... .running).contains($0.status.state)
                }
                #expect(started.count <= 2)
                let now = world.now
                for task in world.snapshot.tasks(ofService: "web")
                where task.desiredState == .running && task.status.state >= .assigned {
                    try world.change(ClusterTask.self, task.id) {
                        $0.status = TaskStatus(timestamp: now, state: .running)
                    }
                }
            }
        }
        try world.settle()
        #expect(world.running("web").map { $0.spec.containerSpec?.image } == ["bb:4"])
    }

    @Test func aNodeThatComesBackLeavesNoDuplicate() throws {
        var world = try world(.replicated(3))
        let lost = try #require(world.running("web").first)
        let node = try #require(lost.nodeID)
        world.machines[node]?.isUp = false
        try world.change(Node.self, node) { $0.status.state = .down }
        try world.settle()
        #expect(world.running("web").count == 3)
        // Its container has run all the while.
        #expect(world.snapshot.get(ClusterTask.self, lost.id)?.status.state == .running)
        #expect(world.snapshot.get(ClusterTask.self, lost.id)?.desiredState == .shutdown)
        #expect(AssignmentPlan(world.snapshot).assignment(of: node).tasks.contains { $0.id == lost.id })
        world.machines[node]?.isUp = true
        try world.change(Node.self, node) { $0.status.state = .ready }
        try world.settle()
        #expect(world.running("web").count == 3)
        #expect(world.snapshot.get(ClusterTask.self, lost.id)?.status.state == .shutdown)
        let live = world.snapshot.tasks(ofService: "web").filter { !$0.status.state.isTerminal }
        #expect(live.count == 3)
    }

    @Test(arguments: [true, false]) func tasksOfARemovedNodeGo(serviceStays: Bool) throws {
        var world = try world(.replicated(3))
        let node = try #require(world.running("web").first?.nodeID)
        world.machines[node]?.isUp = false
        try world.change(Node.self, node) { $0.status.state = .down }
        try world.settle()
        #expect(world.snapshot.tasks(onNode: node).contains { $0.status.state == .running })
        if !serviceStays { try world.commit { $0.delete(Service.self, "web") } }
        try world.commit { $0.delete(Node.self, node) }
        try world.settle()
        #expect(!world.snapshot.tasks(onNode: node).contains { !$0.status.state.isTerminal })
        #expect(world.running("web").count == (serviceStays ? 3 : 0))
        if !serviceStays { #expect(world.snapshot.count(ClusterTask.self) == 0) }
    }

    @Test func aGlobalServiceHeedsWhatNodesAreAvailableFor() throws {
        var world = try world(.global)
        #expect(nodes(world) == ["node1", "node2", "node3"])
        try world.change(Node.self, "node1") { $0.spec.availability = .drain }
        try world.change(Node.self, "node2") { $0.spec.availability = .pause }
        try world.settle()
        #expect(nodes(world) == ["node2", "node3"], "a node that pauses keeps what it has")
        try world.addNode("node4")
        try world.change(Node.self, "node4") { $0.spec.availability = .pause }
        try world.settle()
        #expect(nodes(world) == ["node2", "node3"], "and gets nothing new")
        for node in ["node1", "node4"] { try world.change(Node.self, node) { $0.spec.availability = .active } }
        try world.settle()
        #expect(nodes(world) == ["node1", "node2", "node3", "node4"])
    }

    @Test(arguments: [ServiceMode.global, .replicated(3)])
    func tasksLeaveANodeWhoseHostShutsDown(mode: ServiceMode) throws {
        var world = try world(mode)
        try world.change(Node.self, "node1") { $0.isShuttingDown = true }
        try world.settle()
        #expect(!world.snapshot.tasks(onNode: "node1").contains { !$0.status.state.isTerminal })
        #expect(Set(nodes(world)) == ["node2", "node3"])
        #expect(world.running("web").count == (mode == .global ? 2 : 3))
        try world.change(Node.self, "node1") { $0.isShuttingDown = nil }
        try world.settle()
        #expect(world.running("web").count == 3)
        #expect(nodes(world).contains("node1") == (mode == .global))
    }

    @Test(arguments: [NodeAvailability.pause, .drain], [RestartPolicy.Condition.any, .none])
    func aGlobalUpdateEndsWithoutTheNodesThatTakeNoTasks(
        availability: NodeAvailability, condition: RestartPolicy.Condition
    ) throws {
        var world = try world(.global, RestartPolicy(condition: condition))
        try world.change(Node.self, "node1") { $0.spec.availability = availability }
        try world.change(Node.self, "node2") { $0.status.state = .down }
        world.machines["node2"]?.isUp = false
        try world.settle()
        try world.updateService("web") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        try world.settle()
        #expect(world.snapshot.get(Service.self, "web")?.updateStatus?.state == "completed")
        let revision = world.store.revision
        for _ in 0..<20 { try world.reconcile() }
        #expect(world.store.revision == revision, "nothing is left to plan")

        // They catch up when they are back.
        try world.change(Node.self, "node1") { $0.spec.availability = .active }
        world.machines["node2"]?.isUp = true
        try world.change(Node.self, "node2") { $0.status.state = .ready }
        try world.settle()
        let images = world.running("web").compactMap { $0.spec.containerSpec?.image }
        #expect(images == Array(repeating: "bb:2", count: images.count))
        #expect(images.count >= (condition == .any ? 3 : 2))
    }

    @Test func aLeaderChangeMovesNothing() throws {
        var world = try world(.replicated(6))
        let before = world.running("web").map(\.id).sorted()
        world.machines["node3"]?.isUp = false
        try world.changeLeader()
        try world.updateService("web") { $0.mode = .replicated(9) }
        try world.settle()
        #expect(world.snapshot.get(Node.self, "node3")?.status.isDoubted == true)
        let after = world.running("web")
        #expect(Set(before).isSubset(of: after.map(\.id)))
        #expect(after.count == 9, "what is new is where a machine is there to run it")
        #expect(after.filter { $0.nodeID == "node3" }.count == 2)
    }

    @Test func aGlobalTaskStaysWithANodeThatIsDown() throws {
        var world = try world(.global)
        let before = world.running("web").map(\.id)
        world.machines["node1"]?.isUp = false
        try world.change(Node.self, "node1") { $0.status.state = .down }
        try world.settle()
        world.machines["node1"]?.isUp = true
        try world.change(Node.self, "node1") { $0.status.state = .ready }
        try world.settle()
        #expect(world.running("web").map(\.id) == before)
    }

    /// As in Swarm. Until then it may come back with its containers, and nobody else gets their addresses.
    @Test(arguments: [ServiceMode.global, .replicated(3)]) func tasksOfANodeThatStaysDownAreOrphanedAfterADay(
        mode: ServiceMode
    ) throws {
        var world = try world(mode)
        try world.add("db", mode: .global, labels: [Label.lostNode.name: "wait"])
        try world.add("old", mode: .global)
        try world.settle()
        let lost = try #require(world.running("web").first)
        let node = try #require(lost.nodeID)
        let kept = try #require(world.running("db").first { $0.nodeID == node })
        try world.stop(node)
        try world.settle()
        try world.commit { $0.delete(Service.self, "old") }
        try world.settle()
        #expect(world.snapshot.get(ClusterTask.self, lost.id)?.status.state == .running)
        #expect(world.snapshot.tasks(ofService: "old").map(\.nodeID) == [node])
        world.elapsed += .seconds(86_400)
        try world.changeLeader()
        try world.settle()
        #expect(world.snapshot.get(ClusterTask.self, lost.id)?.status.state == .orphaned)
        #expect(world.snapshot.tasks(ofService: "old").isEmpty)
        #expect(world.snapshot.get(ClusterTask.self, kept.id)?.status.state == .running, "it waits for its node")

        // It comes back all the same, and is told to stop the container before it may start another one in its place.
        try world.restart(node)
        let told = AssignmentPlan(world.snapshot).assignment(of: node).tasks.first { $0.id == lost.id }
        #expect(told?.desiredState == .shutdown)
        let back = world.elapsed
        var started: Duration?
        for _ in 0..<60 where started == nil {
            try world.reconcile()
            try world.stepAgents()
            if world.running("web").contains(where: { $0.nodeID == node }) { started = world.elapsed }
        }
        guard mode == .global else { return }
        let start = try #require(started)
        #expect(start - back > Defaults.stopGrace)
    }

    /// Its locks end with its record, also if its service is removed.
    @Test func taskWithTheDiscoveryAPIIsKeptUntilItsLostNodeIsRemoved() throws {
        var world = try World(seed: 7, nodes: 3)
        for name in ["db", "old"] { try world.add(name, mode: .global, labels: [Label.discovery.name: "true"]) }
        try world.settle()
        let kept: [ClusterTask] = (world.running("db") + world.running("old")).filter { $0.nodeID == "node1" }
        try world.stop("node1")
        try world.settle()
        try world.commit { $0.delete(Service.self, "old") }
        try world.settle()
        world.elapsed += .seconds(86_400)
        try world.changeLeader()
        try world.settle()
        #expect(kept.map { world.snapshot.get(ClusterTask.self, $0.id)?.status.state } == [.running, .running])
        try world.commit { $0.delete(Node.self, "node1") }
        try world.settle()
        #expect(kept.allSatisfy { world.snapshot.get(ClusterTask.self, $0.id)?.status.state.isTerminal ?? true })
    }

    /// The node says so, and is not missed first.
    @Test func tasksOfANodeThatLeavesAreReplacedAtOnce() throws {
        var world = try world(.replicated(3))
        let lost = try #require(world.running("web").first)
        let node = try #require(lost.nodeID)
        world.machines[node]?.isUp = false
        try world.change(Node.self, node) { $0.status = NodeStatus(state: .down, because: .left) }
        try world.reconcile()
        #expect(world.snapshot.get(ClusterTask.self, lost.id)?.status.state == .orphaned)
        let next = world.snapshot.tasks(ofService: "web").filter { $0.nodeID != node && !$0.status.state.isTerminal }
        #expect(next.count == 3, "planned in the same round")
        try world.settle()
        #expect(world.running("web").count == 3)
        // Nothing waits for tasks that nobody will report any more.
        try world.commit { $0.delete(Service.self, "web") }
        try world.settle()
        #expect(world.snapshot.count(ClusterTask.self) == 0)
    }

    /// Where a node fits one task, a new one would wait for ever for the old one to go.
    @Test(arguments: [false, true], ["port", "replicas", "memory", "address"])
    func anUpdateThatStartsFirstEndsWithoutRoomForBoth(isGlobal: Bool, reason: String) throws {
        var world = try World(seed: 7, nodes: 3)
        let now = world.now
        var spec = ServiceSpec(
            name: "web", taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "bb:1")),
            mode: isGlobal ? .global : .replicated(3),
            updateConfig: UpdateConfig(parallelism: 1, order: "start-first"))
        switch reason {
        case "port":
            spec.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80, publishedPort: 80, publishMode: .host)])
        case "replicas": spec.taskTemplate.placement = Placement(maxReplicas: 1)
        case "memory": spec.taskTemplate.resources = .init(reservations: Resources(memoryBytes: 5 << 30))
        default: spec.taskTemplate.networks = [.init(target: "small")]
        }
        let first = spec
        try world.commit {
            // Three tasks and the service's own address.
            try $0.put(
                Network(
                    id: "small", createdAt: now, name: "small",
                    ipam: .init(config: [.init(subnet: "10.9.0.0/29", gateway: "10.9.0.1")])))
            try $0.put(Service(id: "web", createdAt: now, spec: first))
            guard reason == "address" else { return }
            var other = Service(id: "other", createdAt: now, spec: first)
            (other.spec.name, other.spec.mode) = ("other", .replicated(0))
            try $0.put(other)
        }
        try world.settle()
        #expect(world.running("web").count == 3)
        try world.updateService("web") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        var messages: Set<String> = []
        for _ in 0..<200 {
            try world.reconcile()
            try world.stepAgents()
            #expect(world.running("web").count >= 2, "one after the other")
            messages.insert(world.snapshot.get(Service.self, "web")?.updateStatus?.message ?? "")
        }
        #expect(world.snapshot.get(Service.self, "web")?.updateStatus?.state == "completed")
        #expect(world.running("web").count { $0.spec.containerSpec?.image == "bb:2" } == 3)
        #expect(messages.contains(UpdateState.stopsFirst))
    }

    @Test func anUpdateThatStartsFirstKeepsTheOldTaskWhileThereIsRoom() throws {
        var world = try World(seed: 7, nodes: 3)
        let now = world.now
        let spec = ServiceSpec(
            name: "web",
            taskTemplate: TaskSpec(
                containerSpec: ContainerSpec(image: "bb:1"), placement: Placement(maxReplicas: 1)),
            mode: .replicated(2),
            updateConfig: UpdateConfig(parallelism: 2, order: "start-first"))
        try world.commit { try $0.put(Service(id: "web", createdAt: now, spec: spec)) }
        try world.settle()
        try world.updateService("web") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        for _ in 0..<200 {
            try world.reconcile()
            try world.stepAgents()
            #expect(world.running("web").count >= 2, "the free node serves both, one after the other")
        }
        #expect(world.running("web").allSatisfy { $0.spec.containerSpec?.image == "bb:2" })
    }

    @Test func anUpdateThatStartsFirstWaitsForNodesThatANewLeaderHasNotHeardOfYet() throws {
        var world = try World(seed: 7, nodes: 2)
        let now = world.now
        let spec = ServiceSpec(
            name: "web",
            taskTemplate: TaskSpec(
                containerSpec: ContainerSpec(image: "bb:1"), placement: Placement(maxReplicas: 1)),
            mode: .replicated(1), updateConfig: UpdateConfig(order: "start-first"))
        try world.commit { try $0.put(Service(id: "web", createdAt: now, spec: spec)) }
        try world.settle()
        let node = try #require(world.running("web").first?.nodeID)
        let other = node == "node1" ? "node2" : "node1"
        world.machines[other]?.isUp = false
        try world.changeLeader()
        try world.updateService("web") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        for step in 0..<100 {
            if step == 40 { world.machines[other]?.isUp = true }
            try world.reconcile()
            try world.stepAgents()
            #expect(!world.running("web").isEmpty, "the other node has room")
        }
        #expect(world.running("web").map(\.nodeID) == [other])
    }

    /// Addresses rest for half a minute, but not while a task waits for one.
    @Test func anUpdateOnASmallSubnetDoesNotWaitForAddresses() throws {
        var world = try World(seed: 7, nodes: 3)
        let now = world.now
        let spec = ServiceSpec(
            name: "web",
            taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "bb:1"), networks: [.init(target: "small")]),
            mode: .replicated(4))
        try world.commit {
            try $0.put(
                Network(
                    id: "small", createdAt: now, name: "small",
                    ipam: .init(config: [.init(subnet: "10.9.0.0/29", gateway: "10.9.0.1")])))
            try $0.put(Service(id: "web", createdAt: now, spec: spec))
        }
        try world.settle()
        #expect(world.running("web").count == 4)
        try world.updateService("web") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        let begin = world.elapsed
        while world.snapshot.get(Service.self, "web")?.updateStatus?.state != "completed" {
            try world.reconcile()
            try world.stepAgents()
            try #require(world.elapsed - begin < .seconds(60))
        }
        #expect(world.running("web").count == 4)
    }

    @Test func aRestartWaitsForItsDelay() throws {
        var world = try world(.replicated(1), RestartPolicy(condition: .any, delay: 60_000_000_000))
        let first = try #require(world.running("web").first)
        try fail(&world, first.id)
        let end = world.elapsed
        while world.elapsed < end + .seconds(55) {
            try world.reconcile()
            try world.stepAgents()
            #expect(world.running("web").isEmpty)
        }
        try world.settle()
        #expect(world.running("web").count == 1)
    }

    @Test func restartsEndWithTheirAttempts() throws {
        var world = try world(
            .replicated(1), RestartPolicy(condition: .onFailure, delay: 1_000_000_000, maxAttempts: 2))
        for _ in 0..<2 {
            try fail(&world, try #require(world.running("web").first?.id))
            try world.settle()
        }
        try fail(&world, try #require(world.running("web").first?.id))
        try world.settle()
        #expect(world.running("web").isEmpty)
        #expect(world.snapshot.tasks(ofService: "web").count == 3)
    }

    @Test(arguments: [
        (RestartPolicy.Condition.onFailure, TaskState.complete, 0), (.onFailure, .failed, 1), (.none, .failed, 0),
        (.any, .complete, 1),
    ]) func theConditionSaysAfterWhichEnd(condition: RestartPolicy.Condition, end: TaskState, running: Int) throws {
        var world = try world(.replicated(1), RestartPolicy(condition: condition, delay: 1_000_000_000))
        try fail(&world, try #require(world.running("web").first?.id), as: end)
        try world.settle()
        #expect(world.running("web").count == running)
    }
}
