import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Balancing
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct NeedLearnerTests {
    private func learned(_ id: String, _ cluster: MeasuredWorld) -> Int64? {
        cluster.world.snapshot.learnedUsage(of: id).map { $0.memoryBytes >> 20 }
    }

    private func measured(_ megabytes: Int64, change: (inout ServiceSpec) -> Void = { _ in }) throws -> MeasuredWorld {
        var cluster = try MeasuredWorld(nodes: 2, isAutomatic: false)
        try cluster.add("web", using: megabytes, on: "node1", change: change)
        try cluster.pass(minutes: 1)
        return cluster
    }

    private func kill(_ id: String, byNode: Bool, in world: inout World) throws {
        var status = TaskStatus(timestamp: world.now, state: .failed, error: "killed")
        status.reason = .outOfMemory
        status.wasNodeOutOfMemory = byNode ? true : nil
        try world.change(ClusterTask.self, try #require(world.running(id).first).id) { $0.status = status }
        try world.settle()
    }

    @Test func aSteadyClusterWritesNothing() throws {
        var cluster = try measured(1_000)
        #expect(learned("web", cluster) == 1_050)
        let revision = cluster.world.store.revision
        for hour in 0..<200 {
            cluster.uses["web"] = MeasuredWorld.megabytes(hour % 24 == 0 ? 1_040 : 300)
            cluster.others["node1"] = MeasuredWorld.megabytes(hour % 2 == 0 ? 700 : 100)
            try cluster.pass(minutes: 60, step: .seconds(300))
        }
        #expect(cluster.world.store.revision == revision)
    }

    @Test func aPeakRaisesTheNeedAtOnceAndIsForgottenAfterDays() throws {
        var cluster = try measured(2_000)
        cluster.uses["web"] = MeasuredWorld.megabytes(4_000)
        try cluster.pass(minutes: 1)
        #expect(learned("web", cluster) == 4_200)
        cluster.uses["web"] = MeasuredWorld.megabytes(1_000)
        cluster.learner = NeedLearner()
        try cluster.pass(minutes: 2 * 1_440, step: .seconds(300))
        #expect(learned("web", cluster) == 4_200, "a new leader keeps it")
        try cluster.pass(minutes: 2 * 1_440, step: .seconds(300))
        #expect(learned("web", cluster) == 1_050)
    }

    @Test func aShortPeakOfCPUHardlyCounts() throws {
        var cluster = try measured(100)
        cluster.uses["web"]?.milliCPUs = 2_000
        try cluster.pass(minutes: 1)
        #expect(try #require(cluster.world.snapshot.learnedUsage(of: "web")).milliCPUs < 500)
        try cluster.pass(minutes: 30)
        #expect((1_700...2_200).contains(try #require(cluster.world.snapshot.learnedUsage(of: "web")).milliCPUs))
    }

    @Test func aKillRaisesTheNeedBeforeTheSuccessorIsPlaced() throws {
        var cluster = try MeasuredWorld(nodes: 2, isAutomatic: false)
        try cluster.world.change(Node.self, "node1") { $0.description.containerMemory = 1 << 30 }
        try cluster.add("large", using: 6_000, on: "node2")
        try cluster.add("web", using: 600, on: "node1")
        try cluster.pass(minutes: 1)
        try kill("web", byNode: true, in: &cluster.world)
        #expect(learned("web", cluster) == 945)
        #expect(cluster.world.nodes("web") == ["node2"])
    }

    @Test func aKillAtItsLimitRaisesTheNeedToThatLimit() throws {
        var cluster = try measured(100) {
            $0.taskTemplate.resources = ResourceRequirements(limits: Resources(memoryBytes: 700 << 20))
        }
        for _ in 0..<2 { try kill("web", byNode: false, in: &cluster.world) }
        #expect(learned("web", cluster) == 700)
    }

    @Test func theKillOfAChildProcessRaisesTheNeedToTheLimit() throws {
        var cluster = try measured(100) {
            $0.taskTemplate.resources = ResourceRequirements(limits: Resources(memoryBytes: 400 << 20))
        }
        let now = cluster.world.now
        try cluster.world.change(ClusterTask.self, try #require(cluster.world.running("web").first).id) {
            $0.status.memoryKills = 1
            $0.status.memoryKillsReportedAt = now
        }
        try cluster.pass(minutes: 10)
        #expect(learned("web", cluster) == 420)
    }

    @Test func aNewVersionKeepsTheNeedAndARemovedServiceLosesIt() throws {
        var cluster = try measured(1_000)
        try cluster.world.updateService("web") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        try cluster.world.settle()
        #expect(learned("web", cluster) == 1_050)
        try cluster.world.remove("web")
        try cluster.pass(minutes: 1)
        #expect(cluster.world.snapshot.count(LearnedUsage.self) == 0)
    }

    @Test func lastingUseByOtherProgramsSendsNewTasksElsewhere() throws {
        var cluster = try measured(1_000)
        cluster.others["node2"] = MeasuredWorld.megabytes(7_000)
        try cluster.pass(minutes: 2)
        #expect(learned("node2", cluster) == nil)
        try cluster.pass(minutes: 10)
        #expect(learned("node2", cluster) == 7_000)
        try cluster.world.add("new")
        try cluster.world.settle()
        #expect(cluster.world.nodes("new") == ["node1"])
    }

    @Test func theLargestTasksOfALostNodeArePlacedFirst() throws {
        var cluster = try MeasuredWorld(nodes: 3, isAutomatic: false)
        for (id, size) in [("a", 2_000), ("b", 2_000), ("c", 6_000)] as [(String, Int64)] {
            try cluster.add(id, using: size, on: "node3")
        }
        try cluster.pass(minutes: 1)
        try cluster.world.stop("node3")
        try cluster.world.settle()
        #expect(cluster.world.nodes("a") == cluster.world.nodes("b"))
        #expect(cluster.world.nodes("a") != cluster.world.nodes("c"))
    }
}
