import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

/// Services whose tasks belong to those of another one, over the simulated world.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct GroupTests: GroupTesting {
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

    @Test(arguments: ["stop-first", "start-first"], [true, false])
    func aMemberIsUpdatedAfterABlueGreenUpdateOfItsMainService(order: String, isRolledBack: Bool) throws {
        var web = try UpdatedService(.replicated(2), labels: [Label.updateStrategy.name: "blue-green"])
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
