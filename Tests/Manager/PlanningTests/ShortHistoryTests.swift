import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ManagerTestSupport
@testable import Planning

/// A low limit of the task history changes no decision of the planners.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct ShortHistoryTests: GroupTesting {
    private func limitHistory(to limit: Int64, in world: inout World) throws {
        try world.change(Cluster.self, "cluster") {
            $0.spec.orchestration = ClusterSpec.Orchestration(taskHistoryRetentionLimit: limit)
        }
    }

    /// Steps until nothing changes, and returns the IDs of all tasks of the service that were seen.
    private func tasksSeen(of service: String, in world: inout World) throws -> Set<String> {
        var ids: Set<String> = []
        for _ in 0..<80 {
            try world.reconcile()
            ids.formUnion(world.snapshot.tasks(ofService: service).map(\.id))
            try world.stepAgents()
        }
        return ids
    }

    @Test(arguments: [0, 1, 2, 3, 5] as [Int64], ["start-first", "stop-first"])
    func anUpdatePausesAfterThreeSlowFailures(limit: Int64, order: String) throws {
        var web = try UpdatedService(.replicated(1), update: UpdateConfig(failureAction: "continue", order: order))
        try limitHistory(to: limit, in: &web.world)
        web.world.unhealthy = ["bb:2"]
        try web.deploy("bb:2")
        let starting = { (web: UpdatedService) in
            web.world.snapshot.tasks(ofService: "web").first { $0.status.state == .starting }
        }
        for _ in 1...3 {
            try web.until("the next attempt") { starting($0) != nil }
            #expect(web.state == "updating")
            web.world.elapsed += RestartPolicy.quickEnd * 2
            try web.fail(starting(web))
        }
        try web.world.settle()
        #expect(web.state == "paused")
        #expect(web.world.snapshot.tasks(ofService: "web").count <= max(Int(limit), 2), "the limit holds again")
    }

    @Test(arguments: [0, 1, 5] as [Int64]) func aFailureCountsAfterItsSlotHasRecovered(limit: Int64) throws {
        var web = try UpdatedService(update: UpdateConfig(failureAction: "rollback", maxFailureRatio: 0.5))
        try limitHistory(to: limit, in: &web.world)
        try web.deploy("bb:2")
        for slot in [1, 2] {
            try web.until("a new task in slot \(slot)") { $0.tasks("bb:2").contains { $0.slot == slot } }
            try web.fail(web.tasks("bb:2").first { $0.slot == slot })
        }
        try web.world.settle()
        #expect(web.state == "rollback_completed" && web.images == ["bb:1", "bb:1", "bb:1"])
    }

    @Test(arguments: [0, 1] as [Int64], [ServiceMode.replicated(1), .global, .replicatedJob(total: 1, atOnce: 1)])
    func restartsEndAfterTheLastAttempt(limit: Int64, mode: ServiceMode) throws {
        var world = try World(seed: 7, nodes: 1)
        try limitHistory(to: limit, in: &world)
        world.broken = ["bb:1"]
        try create("web", mode, in: &world) { $0.taskTemplate.restartPolicy?.maxAttempts = 2 }
        #expect(try tasksSeen(of: "web", in: &world).count == 3)
    }

    @Test(arguments: [0, 1] as [Int64]) func aJobDoesItsWorkOnce(limit: Int64) throws {
        var world = try World(seed: 7, nodes: 2)
        try limitHistory(to: limit, in: &world)
        world.finite = ["bb:1"]
        try create("job", .replicatedJob(total: 3, atOnce: 2), in: &world)
        #expect(try tasksSeen(of: "job", in: &world).count == 3)
        #expect(world.snapshot.get(Service.self, "job")?.jobRuns?.map(\.state) == [.complete])
    }

    @Test(arguments: [0, 1, 5] as [Int64]) func aJobThatCompletedOnALostNodeIsNotRetried(limit: Int64) throws {
        var world = try World(seed: 7, nodes: 2)
        try limitHistory(to: limit, in: &world)
        try create("job", .replicatedJob(total: 1, atOnce: 1), in: &world)
        try world.settle()
        let lost = try #require(world.running("job").first)
        try world.change(Node.self, lost.nodeID ?? "") { $0.status.state = .down }
        try world.settle()
        let successor = try #require(world.running("job").first)
        for (id, state) in [(lost.id, TaskState.complete), (successor.id, .failed)] {
            let now = world.now
            try world.change(ClusterTask.self, id) { $0.status = TaskStatus(timestamp: now, state: state) }
            try world.settle()
        }
        #expect(world.running("job").isEmpty)
        #expect(world.snapshot.get(Service.self, "job")?.jobRuns?.map(\.state) == [.complete])
    }

    @Test(arguments: [0, 1] as [Int64]) func anInitTaskRunsOnceForEachVersionInUse(limit: Int64) throws {
        var web = try UpdatedService(.replicated(2), labels: [Label.canary.name: "1"], nodes: 1)
        try limitHistory(to: limit, in: &web.world)
        web.world.finite = ["first"]
        let labels = ["martlet.init": "web", "martlet.init.once": "true"]
        try create("migrate", labels: labels, image: "first", in: &web.world)
        try web.fail(web.tasks("bb:1").first)
        var runs = try tasksSeen(of: "migrate", in: &web.world)
        try web.deploy("bb:2")
        runs.formUnion(try tasksSeen(of: "migrate", in: &web.world))
        for image in ["bb:1", "bb:2"] {
            try web.fail(web.tasks(image).first)
            runs.formUnion(try tasksSeen(of: "migrate", in: &web.world))
        }
        #expect(runs.count == 2 && web.images == ["bb:1", "bb:2"])
    }

    @Test(arguments: [0, 1] as [Int64]) func aMemberThatEndedForGoodStaysEndedInABlueGreenUpdate(limit: Int64) throws {
        var web = try UpdatedService(.replicated(1), labels: [Label.updateStrategy.name: "blue-green"])
        try limitHistory(to: limit, in: &web.world)
        web.world.finite = ["once"]
        try create("proxy", labels: ["martlet.group": "web"], image: "once", in: &web.world) {
            $0.taskTemplate.restartPolicy?.condition = .onFailure
        }
        let before = try tasksSeen(of: "proxy", in: &web.world)
        try web.deploy("bb:2")
        let after = try tasksSeen(of: "proxy", in: &web.world)
        #expect(before.union(after).count == 2)
    }
}
