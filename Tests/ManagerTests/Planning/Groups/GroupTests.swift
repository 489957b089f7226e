import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Manager

/// Services whose tasks belong to those of another one, over the simulated world.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct GroupTests {
    private func create(
        _ name: String, _ mode: ServiceMode = .replicated(1), labels: [String: String]? = nil, image: String = "bb:1",
        in world: inout World, _ body: (inout ServiceSpec) -> Void = { _ in }
    ) throws {
        var spec = ServiceSpec(
            name: name, labels: labels,
            taskTemplate: TaskSpec(
                containerSpec: ContainerSpec(image: image), restartPolicy: RestartPolicy(delay: 1_000_000_000)),
            mode: mode)
        body(&spec)
        let (now, made) = (world.now, spec)
        try world.commit { tx in
            let rules = ServiceRules(view: try AccessView(tx.snapshot, tokenID: nil))
            try tx.put(try rules.create(made, id: name, at: now))
        }
    }

    private func world(_ mode: ServiceMode, nodes: Int = 3, seed: UInt64 = 7) throws -> World {
        var world = try World(seed: seed, nodes: nodes)
        try create("web", mode, in: &world)
        try create("proxy", labels: ["martlet.group": "web"], in: &world)
        try world.settle()
        return world
    }

    /// Each task of `web` has exactly one of `proxy`, on its node.
    private func expectPairs(_ world: World, count: Int, _ place: SourceLocation = #_sourceLocation) {
        let (mains, members) = (world.running("web"), world.running("proxy"))
        #expect(mains.count == count, sourceLocation: place)
        #expect(members.count == count, sourceLocation: place)
        #expect(Set(members.compactMap(\.mainTask?.id)) == Set(mains.map(\.id)), sourceLocation: place)
        for task in members {
            let main = mains.first { $0.id == task.mainTask?.id }
            #expect(main?.nodeID == task.nodeID && main?.slot == task.slot, sourceLocation: place)
        }
    }

    @Test func aMemberFollowsTheNumberOfTasks() throws {
        var world = try world(.replicated(3))
        expectPairs(world, count: 3)
        #expect(world.snapshot.get(Service.self, "proxy")?.spec.replicas == 3)
        for replicas in [5, 1, 0, 2] as [UInt64] {
            try world.updateService("web") { $0.mode = .replicated(replicas) }
            try world.settle()
            expectPairs(world, count: Int(replicas))
        }
        let revision = world.store.revision
        for _ in 0..<20 { try world.reconcile() }
        #expect(world.store.revision == revision, "nothing is left to plan")
        try world.commit { $0.delete(Service.self, "web") }
        try world.settle()
        #expect(world.running("proxy").isEmpty)
    }

    /// A member's task comes when the main one is ready. Until then its room is on no task.
    @Test func roomForAMemberIsKeptUntilItsTaskComes() throws {
        var world = try World(seed: 3, nodes: 1)
        let reserve = { (gigabytes: Int64) in
            { (spec: inout ServiceSpec) in
                spec.taskTemplate.resources = .init(reservations: Resources(memoryBytes: gigabytes << 30))
            }
        }
        try create("web", in: &world, reserve(1))
        try create("proxy", labels: ["martlet.group": "web"], in: &world, reserve(5))
        try world.reconcile()
        try create("other", in: &world, reserve(4))
        try world.settle()
        expectPairs(world, count: 1)
        let waiting = try #require(world.snapshot.tasks(ofService: "other").first)
        #expect(waiting.status.state == .pending && waiting.status.error?.contains("memory") == true)
        // The place of one that is restarted is kept as well.
        let ended = try #require(world.running("proxy").first)
        let now = world.now
        try world.change(ClusterTask.self, ended.id) { $0.status = TaskStatus(timestamp: now, state: .failed) }
        try world.settle()
        expectPairs(world, count: 1)
        #expect(world.running("other").isEmpty)
    }

    @Test func aServiceThatLeavesItsGroupStandsAlone() throws {
        var world = try world(.replicated(2))
        try world.apply("proxy") { rules, service in
            var spec = service.spec
            spec.labels = nil
            return try rules.change(service, to: spec)
        }
        try world.settle()
        let tasks = world.running("proxy")
        #expect(tasks.count == 2 && tasks.allSatisfy { $0.mainTask == nil })
        try world.commit { $0.delete(Service.self, "web") }
        try world.settle()
        #expect(world.running("proxy").map(\.id) == tasks.map(\.id))
    }

    @Test func failedMemberIsRestartedAlone() throws {
        var world = try world(.replicated(2))
        let mains = world.running("web").map(\.id)
        let ended = try #require(world.running("proxy").first)
        let now = world.now
        try world.change(ClusterTask.self, ended.id) { $0.status = TaskStatus(timestamp: now, state: .failed) }
        try world.settle()
        expectPairs(world, count: 2)
        #expect(world.running("web").map(\.id) == mains)
        #expect(!world.running("proxy").contains { $0.id == ended.id })
    }

    @Test(arguments: [ServiceMode.replicated(3), .global]) func bothMoveTogether(mode: ServiceMode) throws {
        var world = try world(mode)
        expectPairs(world, count: 3)
        try world.change(Node.self, "node1") { $0.spec.availability = .drain }
        try world.settle()
        expectPairs(world, count: mode == .global ? 2 : 3)
        world.machines["node2"]?.isUp = false
        try world.change(Node.self, "node2") { $0.status.state = .down }
        try world.settle()
        if mode != .global { expectPairs(world, count: 3) }
        world.machines["node2"]?.isUp = true
        for node in ["node1", "node2"] {
            try world.change(Node.self, node) { ($0.spec.availability, $0.status.state) = (.active, .ready) }
        }
        try world.settle()
        expectPairs(world, count: 3)
    }

    @Test func anUpdateOfOneLeavesTheOtherAloneOrReplacesBoth() throws {
        var world = try world(.replicated(2))
        let mains = Set(world.running("web").map(\.id))
        try world.updateService("proxy") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        try world.settle()
        expectPairs(world, count: 2)
        #expect(Set(world.running("web").map(\.id)) == mains)
        #expect(world.running("proxy").allSatisfy { $0.spec.containerSpec?.image == "bb:2" })
        try world.updateService("web") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        try world.settle()
        expectPairs(world, count: 2)
        #expect(Set(world.running("web").map(\.id)).isDisjoint(with: mains))
        #expect(world.snapshot.get(Service.self, "web")?.updateStatus?.state == "completed")
    }

    @Test(arguments: [1, 2, 3] as [UInt64]) func pairsComeTogetherAgainAfterFailures(seed: UInt64) throws {
        var world = try world(.replicated(4), seed: seed)
        world.failures = 20
        for round in 0..<120 {
            if round == 20 {
                world.machines["node1"]?.isUp = false
                try world.change(Node.self, "node1") { $0.status.state = .down }
            }
            if round == 50 { try world.changeLeader() }
            if round == 80 {
                world.machines["node1"]?.isUp = true
                try world.change(Node.self, "node1") { $0.status.state = .ready }
            }
            try world.reconcile()
            for task in world.running("proxy") {
                let main = task.mainTask.flatMap { world.snapshot.get(ClusterTask.self, $0.id) }
                #expect(main?.nodeID == task.nodeID)
            }
            try world.stepAgents()
        }
        world.failures = 0
        try world.settle()
        expectPairs(world, count: 4)
    }

    /// A node whose agent does not know members would run them in a network of their own.
    @Test func nodesOfEarlierVersionsGetNoGroups() throws {
        var world = try World(seed: 7, nodes: 2)
        try world.change(Node.self, "node1") { $0.features = [.networkChanges] }
        try create("proxy", labels: ["martlet.group": "web"], in: &world)
        try create("web", .replicated(2), in: &world)
        try world.settle()
        expectPairs(world, count: 2)
        #expect(Set(world.running("web").map(\.nodeID)) == ["node2"])
        try world.change(Node.self, "node2") { $0.features = nil }
        try world.updateService("web") { $0.mode = .replicated(3) }
        try world.settle()
        let waiting = world.snapshot.tasks(ofService: "web").first { $0.nodeID == nil }
        #expect(waiting?.status.error?.contains("2 nodes to be upgraded first") == true)
    }

    @Test func aNodeHasRoomForBoth() throws {
        var world = try World(seed: 7, nodes: 2)
        let half = ResourceRequirements(reservations: Resources(memoryBytes: 5 << 30))
        try create("proxy", labels: ["martlet.group": "web"], in: &world) { $0.taskTemplate.resources = half }
        try create("web", .replicated(1), in: &world) { $0.taskTemplate.resources = half }
        try world.settle()
        #expect(world.running("web").isEmpty, "no node has 10 GB")
        try world.updateService("proxy") { $0.taskTemplate.resources = nil }
        try world.settle()
        expectPairs(world, count: 1)
    }

    /// The member of the old task holds what the new one needs.
    @Test func anUpdateThatStartsFirstEndsWithoutRoomForTwoGroups() throws {
        var world = try World(seed: 7, nodes: 1)
        try create("web", in: &world) { spec in
            spec.taskTemplate.resources = ResourceRequirements(reservations: Resources(memoryBytes: 1 << 30))
            spec.updateConfig = UpdateConfig(order: "start-first")
        }
        try create("proxy", labels: ["martlet.group": "web"], in: &world) { spec in
            spec.taskTemplate.resources = ResourceRequirements(reservations: Resources(memoryBytes: 4 << 30))
        }
        try world.settle()
        expectPairs(world, count: 1)
        try world.updateService("web") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        try world.settle()
        expectPairs(world, count: 1)
        #expect(world.running("web").first?.spec.containerSpec?.image == "bb:2")
    }

    @Test func requestsComeOnceAllIsThere() async throws {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1")
        try await cluster.addNetwork("app", subnet: "10.1.0.0/24", vni: 5000)
        try await cluster.addService("web", networks: ["app"])
        try await cluster.addTask("t1", node: "n1", addresses: ["app": "10.1.0.3/24"])
        func isReady() -> Bool? {
            AssignmentPlan(cluster.snapshot).assignment(of: "n1").networks.state.networks
                .first { $0.id == "app" }?.endpoints.first?.isReady
        }
        #expect(isReady() == true)
        try await cluster.addService("proxy")
        try await cluster.change(Service.self, "proxy") { $0.spec.labels = ["martlet.group": "web"] }
        #expect(isReady() == false)
        let main = MainTask(try #require(cluster.snapshot.get(ClusterTask.self, "t1")))
        try await cluster.addTask("p1", service: "proxy", node: "n1", state: .starting)
        try await cluster.change(ClusterTask.self, "p1") { $0.mainTask = main }
        #expect(isReady() == false)
        try await cluster.change(ClusterTask.self, "p1") { $0.status.state = .running }
        #expect(isReady() == true)
        #expect(AssignmentPlan(cluster.snapshot).leaving.isEmpty)
        try await cluster.change(ClusterTask.self, "p1") { $0.desiredState = .shutdown }
        #expect(isReady() == false)
        #expect(AssignmentPlan(cluster.snapshot).leaving == ["p1"], "it serves what is on its way")
        try await cluster.change(ClusterTask.self, "p1") { $0.status.state = .complete }
        #expect(isReady() == true, "it has ended for good")
    }

    // MARK: Init tasks

    private func initWorld(
        _ labels: [String: String] = [:], _ mode: ServiceMode = .replicated(2), seed: UInt64 = 7
    ) throws -> World {
        var world = try World(seed: seed, nodes: 2)
        world.finite = ["first", "second"]
        for (name, order) in [("a-second", "2"), ("z-first", "1")] {
            let own = ["martlet.init": "web", "martlet.init.order": order].merging(labels) { $1 }
            try create(name, labels: own, image: name == "a-second" ? "second" : "first", in: &world)
        }
        try create("web", mode, in: &world)
        return world
    }

    private func completed(_ world: World, _ service: String) -> [ClusterTask] {
        world.snapshot.tasks(ofService: service).filter { $0.status.state == .complete }
    }

    @Test(arguments: [ServiceMode.replicated(2), .global]) func aTaskStartsOnceWhatRunsBeforeItHasCompleted(
        mode: ServiceMode
    ) throws {
        var world = try initWorld([:], mode)
        for _ in 0..<100 {
            try world.reconcile()
            for task in world.snapshot.tasks(ofService: "web") where task.status.state >= .starting {
                for service in ["a-second", "z-first"] {
                    let run = completed(world, service).first { $0.mainTask?.id == task.id }
                    #expect(run?.nodeID == task.nodeID && run != nil)
                }
            }
            for run in world.snapshot.tasks(ofService: "a-second") {
                #expect(completed(world, "z-first").contains { $0.mainTask?.id == run.mainTask?.id })
            }
            try world.stepAgents()
        }
        #expect(world.running("web").count == 2)
        #expect(completed(world, "a-second").count == 2)
        // A task that ends alone gets new ones.
        let (now, ended) = (world.now, try #require(world.running("web").first))
        try world.change(ClusterTask.self, ended.id) { $0.status = TaskStatus(timestamp: now, state: .failed) }
        try world.settle()
        #expect(world.running("web").count == 2)
        #expect(completed(world, "a-second").count == 3)
    }

    @Test func failedInitTaskFailsItsMainTask() throws {
        var world = try initWorld()
        world.broken = ["second"]
        for _ in 0..<60 {
            try world.reconcile()
            #expect(world.running("web").isEmpty)
            try world.stepAgents()
        }
        let ended = world.snapshot.tasks(ofService: "web").filter { $0.status.state == .failed }
        #expect(ended.count >= 2)
        #expect(ended.allSatisfy { $0.status.error?.hasPrefix("a-second failed: ") == true })
        world.broken = []
        try world.settle()
        #expect(world.running("web").count == 2)
    }

    /// A migration, for example, whose task moves to another node.
    @Test(arguments: [[:], ["martlet.init.once": "true"]], 1...4 as ClosedRange<UInt64>)
    func anInitTaskWaitsForTheEndOfTheOneBeforeIt(labels: [String: String], seed: UInt64) throws {
        var world = try initWorld(labels, .replicated(1), seed: seed)
        world.finite = []
        try world.settle()
        let node = try #require(world.running("z-first").first?.nodeID)
        try world.change(Node.self, node) { $0.spec.availability = .drain }
        for _ in 0..<60 {
            try world.reconcile()
            let started = world.snapshot.tasks(ofService: "z-first").count {
                (.starting ... .running).contains($0.status.state)
            }
            #expect(started <= 1)
            try world.stepAgents()
        }
        #expect(world.running("z-first").count == 1 && world.running("z-first").first?.nodeID != node)
    }

    @Test func anUpdateWhoseInitTaskFailsIsPaused() throws {
        var world = try initWorld()
        try world.settle()
        let before = world.running("web").map(\.id)
        world.broken = ["first"]
        try world.updateService("web") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        try world.settle(limit: 100)
        #expect(world.snapshot.get(Service.self, "web")?.updateStatus?.state == "paused")
        #expect(world.running("web").count == 1)
        #expect(Set(world.running("web").map(\.id)).isSubset(of: before))
    }

    @Test func aPlanTriesTheWholeGroup() throws {
        var world = try initWorld()
        try create("proxy", labels: ["martlet.group": "web"], in: &world)
        try world.settle()
        let former = try #require(world.snapshot.get(Service.self, "web"))
        var changed = former
        changed.spec.taskTemplate.containerSpec?.image = "bb:2"
        (changed.previousSpec, changed.specVersion) = (former.spec, former.version)
        let plan = UpdateRehearsal(changed, after: former, in: world.snapshot, at: world.now).plan()
        #expect(plan.steps.map(\.task) == ["web.1", "proxy.1", "web.2", "proxy.2"])
        #expect(plan.steps.allSatisfy { $0.action == .replace })
    }

    @Test func onceIsOnceForEachVersion() throws {
        var world = try initWorld(["martlet.init.once": "true"], .replicated(4))
        try world.settle()
        #expect(world.running("web").count == 4)
        #expect(completed(world, "z-first").count == 1 && completed(world, "a-second").count == 1)
        let (now, ended) = (world.now, try #require(world.running("web").first))
        try world.change(ClusterTask.self, ended.id) { $0.status = TaskStatus(timestamp: now, state: .failed) }
        // Another number is no other version.
        try world.change(Service.self, "web") { $0.spec.mode = .replicated(5) }
        try world.settle()
        #expect(world.running("web").count == 5)
        #expect(completed(world, "z-first").count == 1)
        try world.updateService("web") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        try world.settle()
        #expect(world.running("web").count == 5)
        #expect(completed(world, "z-first").count == 2 && completed(world, "a-second").count == 2)
    }

    @Test func onceIsOnceForEachNodeWhoseVolumeItPrepares() throws {
        var world = try World(seed: 7, nodes: 2)
        world.finite = ["first"]
        let volume = [Mount(type: .volume, source: "data", target: "/data")]
        try create("chown", labels: ["martlet.init": "web", "martlet.init.once": "true"], image: "first", in: &world) {
            $0.taskTemplate.containerSpec?.mounts = volume
        }
        try create("web", .replicated(4), in: &world) { $0.taskTemplate.containerSpec?.mounts = volume }
        try world.settle()
        #expect(world.running("web").count == 4)
        #expect(Set(completed(world, "chown").map(\.nodeID)) == ["node1", "node2"])
        #expect(completed(world, "chown").count == 2)
    }

    @Test(arguments: ["stop-first", "start-first"], [true, false])
    func aMemberIsUpdatedAfterABlueGreenUpdateOfItsMainService(order: String, isRolledBack: Bool) throws {
        var web = try UpdatedService(.replicated(2), labels: [UpdateLabel.strategy: "blue-green"])
        try create("proxy", labels: ["martlet.group": "web"], in: &web.world) {
            $0.updateConfig = UpdateConfig(order: order)
        }
        try web.world.settle()
        try web.deploy("bb:2")
        try web.world.settle()
        if isRolledBack {
            try web.rollBack()
            try web.world.settle()
        }
        try web.world.updateService("proxy") { $0.taskTemplate.containerSpec?.image = "bb:3" }
        try web.world.settle()
        let count = isRolledBack ? 2 : 4
        expectPairs(web.world, count: count)
        #expect(
            web.world.running("proxy").map(\.spec.containerSpec?.image) == Array(repeating: "bb:3", count: count))
        #expect(web.world.snapshot.get(Service.self, "proxy")?.updateStatus?.state == "completed")
        let report = try PlacementExplanation(AccessView(web.world.snapshot, tokenID: nil), "web.1").report()
        #expect(report.tasks.map(\.state) == [.running])
    }
}
