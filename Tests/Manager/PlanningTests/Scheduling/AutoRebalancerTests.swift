import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Balancing
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct AutoRebalancerTests {
    private func startsFirst(_ spec: inout ServiceSpec) {
        spec.updateConfig = UpdateConfig()
        spec.updateConfig?.order = "start-first"
    }

    private func hasVolume(_ spec: inout ServiceSpec) {
        spec.taskTemplate.containerSpec?.mounts = [Mount(type: .volume, source: "data", target: "/d")]
    }

    /// Two nodes of 8 GB. The first runs a database of 5,000 MB, and two small services.
    private func cluster(change: (inout ServiceSpec) -> Void = { _ in }) throws -> MeasuredWorld {
        var cluster = try MeasuredWorld(nodes: 2)
        try cluster.add("db", using: 5_000, on: "node1", change: hasVolume)
        try cluster.add("tiny", using: 50, on: "node1")
        try cluster.add("web", using: 1_000, on: "node1", change: change)
        try cluster.pass(minutes: 5)
        try #require(cluster.moves.isEmpty)
        return cluster
    }

    @Test(arguments: [false, true]) func aLastingOverloadMovesOneTaskInItsUpdateOrder(isStartFirst: Bool) throws {
        var cluster = try cluster { if isStartFirst { startsFirst(&$0) } }
        cluster.uses["db"] = MeasuredWorld.megabytes(6_600)
        try cluster.pass(minutes: 1)
        #expect(cluster.moves.isEmpty)
        var counts: Set<Int> = []
        try cluster.pass(minutes: 30) { world in
            counts.insert(world.snapshot.tasks(ofService: "web").count { $0.status.state == .running })
        }
        #expect(
            cluster.moves.map { "\($0.taskName) \($0.state): \($0.reason)" } == [
                "web.1 done: node1 uses 93 % of its memory"
            ])
        #expect(counts == (isStartFirst ? [1, 2] : [0, 1]))
        #expect(cluster.world.nodes("web") == ["node2"])
    }

    @Test func memoryPressureMovesOnlyWhatRelievesTheNode() throws {
        var cluster = try cluster()
        cluster.uses["db"] = MeasuredWorld.megabytes(6_800)
        try cluster.world.change(Node.self, "node1") {
            $0.conditions = [NodeCondition(.memoryPressure, message: "low")]
        }
        try cluster.pass(minutes: 10)
        #expect(cluster.moves.map(\.taskName) == ["web.1"])
    }

    @Test func aShortPeakMovesNothing() throws {
        var cluster = try cluster()
        for _ in 0..<10 {
            cluster.uses["db"] = MeasuredWorld.megabytes(6_600)
            try cluster.pass(minutes: 1)
            cluster.uses["db"] = MeasuredWorld.megabytes(5_000)
            try cluster.pass(minutes: 1)
        }
        #expect(cluster.moves.isEmpty)
    }

    @Test(arguments: [false, true]) func aSingleReplicaMovesForCPUOnlyIfItStartsFirst(isStartFirst: Bool) throws {
        var cluster = try cluster { if isStartFirst { startsFirst(&$0) } }
        cluster.uses["db"]?.milliCPUs = 2_800
        cluster.uses["web"]?.milliCPUs = 1_000
        try cluster.pass(minutes: 10)
        #expect(cluster.moves.map(\.reason) == (isStartFirst ? ["node1 uses 95 % of its CPUs"] : []))
    }

    @Test(arguments: 0..<5) func someTasksNeverMoveByThemselves(kind: Int) throws {
        var cluster = try cluster { spec in
            switch kind {
            case 0: spec.labels = ["martlet.placement.rebalance": "false"]
            case 1: spec.taskTemplate.containerSpec?.mounts = [Mount(type: .volume, source: "own", target: "/d")]
            case 2: spec.taskTemplate.restartPolicy = RestartPolicy(condition: RestartPolicy.Condition.none)
            default: break
            }
        }
        if kind == 3 { try cluster.world.change(Rebalance.self, Rebalance.onlyID) { $0.isAutomatic = false } }
        if kind == 4 { cluster.others["node2"] = MeasuredWorld.megabytes(6_500) }
        cluster.uses["db"] = MeasuredWorld.megabytes(6_600)
        try cluster.pass(minutes: 20)
        #expect(cluster.moves.isEmpty)
    }

    @Test func aTaskDoesNotReturnToTheNodeThatItLeft() throws {
        var cluster = try cluster()
        for round in 0..<6 {
            cluster.uses["db"] = MeasuredWorld.megabytes(round % 2 == 0 ? 6_600 : 100)
            cluster.others["node2"] = MeasuredWorld.megabytes(round % 2 == 0 ? 0 : 6_800)
            // The need of the database would keep the task away by itself.
            try cluster.world.commit { $0.delete(LearnedUsage.self, "db") }
            cluster.learner = NeedLearner()
            try cluster.pass(minutes: 120, step: .seconds(120))
        }
        #expect(cluster.moves.map(\.to) == ["node2"])
    }

    @Test func aLastingConditionMovesAllTasksWithoutData() throws {
        var cluster = try cluster()
        try cluster.world.change(Node.self, "node1") {
            $0.conditions = [NodeCondition(.diskFull, message: "it is full")]
        }
        try cluster.pass(minutes: 1)
        #expect(cluster.moves.isEmpty)
        try cluster.pass(minutes: 5)
        #expect(["db", "tiny", "web"].flatMap(cluster.world.nodes) == ["node1", "node2", "node2"])
        #expect(Set(cluster.moves.map(\.reason)) == ["node1 has the condition disk-full"])
    }

    @Test func allTasksLeaveANodeThatCannotStopThem() throws {
        var cluster = try cluster(change: startsFirst)
        try cluster.world.change(Node.self, "node1") {
            $0.conditions = [NodeCondition(.diskHanging, message: "it hangs")]
        }
        cluster.world.machines["node1"]?.isUp = false
        try cluster.pass(minutes: 6)
        #expect(["tiny", "web"].flatMap(cluster.world.nodes) == ["node2", "node2"])
        #expect(cluster.moves.map(\.state) == [.done, .done])
    }

    @Test func aMoveThatTheLossOfItsTargetHasInterruptedIsTriedAgain() throws {
        var cluster = try MeasuredWorld(nodes: 2)
        try cluster.add("web", using: 100, on: "node1", change: startsFirst)
        try cluster.world.change(Node.self, "node1") {
            $0.conditions = [NodeCondition(.diskFull, message: "it is full")]
        }
        for _ in 0..<10 where cluster.moves.isEmpty { try cluster.survey(after: .seconds(60)) }
        try cluster.world.reconcile()
        try cluster.world.stop("node2")
        try cluster.world.settle()
        try cluster.world.restart("node2")
        try cluster.pass(minutes: 6)
        #expect(cluster.moves.map(\.state) == [.failed, .done] && cluster.world.nodes("web") == ["node2"])
    }

    @Test(arguments: 1...5 as ClosedRange<UInt64>) func replicasSpreadAgainAfterAPowerCutOneAtATime(seed: UInt64) throws
    {
        var cluster = try MeasuredWorld(seed: seed, nodes: 3)
        try cluster.add("web", using: 100, on: "node1", replicas: 6)
        for id in ["a", "b", "c", "d"] { try cluster.add(id, using: 100, on: "node1", change: startsFirst) }
        try cluster.pass(minutes: 2)
        #expect(cluster.moves.isEmpty, "the nodes have only just come")
        try cluster.pass(minutes: 10) { #expect($0.running("web").count >= 5) }
        #expect(cluster.world.spread("web") == ["node1": 2, "node2": 2, "node3": 2])
        #expect(cluster.moves.count == 4, "single replicas stay")
        try cluster.world.addNode("node4")
        try cluster.pass(minutes: 10)
        #expect(cluster.world.spread("web")["node4"] == 1)
    }

    @Test func aNodeOnWhichAMoveHasFailedIsNotTriedAgain() throws {
        var cluster = try MeasuredWorld(nodes: 2)
        try cluster.add("web", using: 100, on: "node1", replicas: 2)
        let before = Set(cluster.world.running("web").map(\.id))
        cluster.world.missing = ["bb:1"]
        try cluster.pass(minutes: 300, step: .seconds(120))
        #expect(cluster.moves.map(\.state) == [.failed])
        #expect(Set(cluster.world.running("web").map(\.id)) == before)
    }

    @Test func aSingleReplicaThatFailsAfterItsMoveReturnsAndAvoidsThatNode() throws {
        var cluster = try cluster()
        for node in ["node3", "node4"] { try cluster.world.addNode(node) }
        cluster.uses["db"] = MeasuredWorld.megabytes(6_600)
        for _ in 0..<20 where cluster.moves.isEmpty { try cluster.pass(minutes: 1, step: .seconds(60)) }
        let moved = try #require(cluster.world.running("web").first)
        try #require(moved.nodeID != "node1")
        try cluster.world.change(ClusterTask.self, moved.id) { [now = cluster.world.now] in
            $0.status.state = .failed
            $0.status.timestamp = now
        }
        try cluster.world.settle()
        #expect(cluster.world.nodes("web") == ["node1"])
        try cluster.pass(minutes: 70, step: .seconds(120))
        #expect(cluster.moves.count == 2 && cluster.moves.last?.to != moved.nodeID)
    }

    @Test func movesThatCouldNotBeWrittenArePlannedAgain() throws {
        var cluster = try MeasuredWorld(nodes: 2)
        try cluster.add("web", using: 100, on: "node1", replicas: 2)
        var lost = 0
        for _ in 0..<20 {
            cluster.world.elapsed += .seconds(60)
            var transaction = Transaction(cluster.world.snapshot, at: cluster.world.now)
            try cluster.rebalancer.plan(from: UsageSurvey(), at: cluster.world.elapsed, &transaction)
            lost += transaction.count
        }
        try cluster.pass(minutes: 2)
        #expect(lost > 0 && cluster.world.spread("web") == ["node1": 1, "node2": 1])
    }

    @Test func aUserIsOfferedTheMovesOfAnOverloadAtOnce() throws {
        var cluster = try cluster()
        cluster.uses["db"] = MeasuredWorld.megabytes(6_600)
        let first = RebalancePlan.moves(cluster.world.snapshot, cluster.usage).first
        #expect(first?.taskName == "web.1" && first?.isAutomatic == nil)
    }
}
