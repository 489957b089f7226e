import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport

/// Tasks that run to completion before those of another service.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct InitTaskTests: GroupTesting {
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
}
