import Engine
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import DataPlanning
@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning
@testable import Reconciliation
@testable import Volumes

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct VolumeOperationTests {
    private static let automatic = ["copies": "2", "failover": "auto"]

    private func copies(_ cluster: VolumeSimulation) -> VolumeCopies? {
        cluster.world.snapshot.get(VolumeCopies.self, VolumeSimulation.lineage)
    }

    /// A cluster in which the task has written, and the copies are complete.
    private func cluster(_ options: [String: String]?) throws -> VolumeSimulation {
        var cluster = try VolumeSimulation(seed: 31, options: options)
        try cluster.run(steps: 30)
        try #require(cluster.writer == "node2")
        return cluster
    }

    @Test(
        arguments: [nil, ["copies": "2"], automatic, ["copies": "3", "failover": "auto"]], [1, 2] as [UInt64])
    func randomMovesRestoresAndFaultsLoseNoWriteAndNeverHaveTwoWriters(options: [String: String]?, seed: UInt64) throws
    {
        var cluster = try VolumeSimulation(seed: seed, options: options)
        for _ in 0..<800 {
            try cluster.disturb()
            try cluster.step()
        }
        for node in cluster.machines.keys {
            (cluster.machines[node]!.isPowered, cluster.machines[node]!.isLinked) = (true, true)
        }
        try cluster.run(steps: 200)
        let snapshot = cluster.world.snapshot
        #expect(cluster.writer != nil && cluster.machines.values.count { $0.volume != nil } == 1)
        #expect(snapshot.operations.allSatisfy(snapshot.isSettled))
        #expect(cluster.leftBehind.isSubset(of: cluster.machines.values.flatMap(\.setAside).joined()))
        #expect(
            copies(cluster)?.standbys.map(\.state)
                == options.map { Array(repeating: .complete, count: Int($0["copies"]!)! - 1) })
        #expect(cluster.outcomes.values.contains("move done") && cluster.outcomes.values.contains("recovery done"))
    }

    @Test func roundThatStopsATaskForAMoveCreatesItsSuccessor() throws {
        var cluster = try cluster(nil)
        try cluster.move(to: "node1")
        var world = cluster.world
        try world.change(VolumeOperation.self, try #require(world.snapshot.operations.first).id) {
            $0.phase = .stopping
        }
        let draft = world.reconciler.plan(
            world.snapshot, .none, now: world.now, monotonic: world.elapsed, identifiers: world.ids)
        let wanted = draft.snapshot.all(ClusterTask.self) { $0.desiredState <= .running }
        #expect(wanted.map(\.status.reason) == [.awaitsVolume])
    }

    @Test func copyIsPromotedOnceTheLeaseOfACutOffNodeHasEnded() throws {
        var cluster = try cluster(Self.automatic)
        let (standby, cut) = (copies(cluster)?.standbys.first?.nodeID, cluster.world.elapsed)
        cluster.machines["node2"]?.isLinked = false
        while cluster.writer == "node2" || cluster.writer == nil, cluster.world.elapsed - cut < .seconds(90) {
            try cluster.step()
        }
        #expect(cluster.writer == standby && (35...50).contains((cluster.world.elapsed - cut).seconds))
    }

    @Test func nodeThatReturnsWithinItsLeaseKeepsItsTask() throws {
        var cluster = try cluster(Self.automatic)
        let container = cluster.machines["node2"]?.container
        cluster.machines["node2"]?.isLinked = false
        try cluster.run(steps: 25)
        cluster.machines["node2"]?.isLinked = true
        try cluster.run(steps: 80)
        #expect(
            cluster.machines["node2"]?.container == container && Array(cluster.outcomes.values) == ["promotion failed"])
    }

    @Test func newLeaderWaitsForAWholeLease() throws {
        var cluster = try cluster(Self.automatic)
        cluster.machines["node2"]?.isLinked = false
        try cluster.run(steps: 40)
        try cluster.changeLeader()
        try cluster.run(steps: 49)
        #expect(cluster.world.snapshot.operations.map(\.phase) == [.waiting])
        try cluster.run(steps: 30)
        #expect(cluster.writer != nil)
    }

    @Test func copyOlderThanItsMaximumAgeIsPromotedOnlyByAUser() throws {
        var cluster = try cluster(Self.automatic)
        let standby = try #require(copies(cluster)?.standbys.first?.nodeID)
        for node in cluster.machines.keys { cluster.powerOff(node) }
        try cluster.run(steps: 200)
        cluster.machines[standby]?.isPowered = true
        try cluster.run(steps: 100)
        #expect(cluster.writer == nil)
        let overview = VolumeOverview(
            cluster.world.snapshot, (cluster.failover, cluster.world.elapsed), at: cluster.world.now)
        let warning = overview.summary(of: try #require(overview.snapshot.volume("data", on: "node2"))).warning
        #expect(
            warning
                == "the volume data on node2 is not promoted automatically: the copy of data is older than max-age allows"
        )
        try cluster.promote()
        try cluster.run(steps: 40)
        #expect(cluster.writer == standby)
    }

    @Test func anotherCopyIsPromotedIfTheFirstNodeFails() throws {
        var cluster = try cluster(["copies": "3", "failover": "auto"])
        cluster.powerOff("node2")
        for _ in 0..<100 where cluster.world.snapshot.operations.isEmpty { try cluster.step() }
        let first = try #require(cluster.world.snapshot.operations.first)
        cluster.machines[first.targetID]?.steps[first.id] = .init(.finishing, error: "the disk is full")
        try cluster.run(steps: 70)
        #expect(cluster.writer != nil && cluster.writer != first.targetID)
    }

    @Test func lostCopyIsMadeAgainAndDroppedOnlyAfterThat() throws {
        var cluster = try cluster(["copies": "2"])
        let lost = try #require(copies(cluster)?.standbys.first?.nodeID)
        cluster.powerOff(lost)
        try cluster.run(steps: 30)
        #expect(copies(cluster)?.standbys == [.init(nodeID: lost, state: .complete)])
        cluster.world.elapsed += StandbyPlanner.lostAfter
        try cluster.world.reconcile()
        #expect(copies(cluster)?[standby: lost] == .complete && copies(cluster)?.standbys.count == 2)
        try cluster.run(steps: 30)
        cluster.machines[lost]?.isPowered = true
        try cluster.run(steps: 30)
        #expect(cluster.machines[lost]?.standby == nil && copies(cluster)?.standbys.map(\.state) == [.complete])
    }

    @Test(arguments: [true, false]) func copiesAreDeletedWithARemovedVolumeAndKeptForALostOne(isLost: Bool) throws {
        var cluster = try cluster(["copies": "2"])
        try cluster.world.commit { $0.delete(Service.self, "db") }
        try cluster.run(steps: 20)
        cluster.machines["node2"]?.volume = nil
        cluster.machines["node2"]?.hasSession = !isLost
        try cluster.run(steps: 30)
        #expect(cluster.machines.values.contains { $0.standby != nil } == isLost && (copies(cluster) != nil) == isLost)
    }

    /// A restore stages its data under a lineage of its own. While that is empty, its node reports it as an incomplete copy.
    @Test(arguments: [false, true]) func stagedDataIsNotKeptAsACopy(duringRestore: Bool) throws {
        var cluster = try cluster(["copies": "1"])
        if duringRestore { try cluster.restore(on: "node2") }
        let volume = NodeVolume(try #require(cluster.machines["node2"]?.volume))
        var staged = volume
        staged.lineage = "fedcba9876543210"
        func orphans(afterReportOf standbys: [VolumeReport.Standby]) throws -> [String] {
            var report = VolumeReport(engineID: "node2", volumes: [volume])
            report.standbys = standbys
            try cluster.world.commit {
                _ = try VolumeInventory(report: report, nodeID: "node2", isFirst: false).write(to: &$0)
            }
            try cluster.world.reconcile()
            return VolumeOverview(cluster.world.snapshot, nil, at: cluster.world.now).orphans { _ in true }.map(\.name)
        }
        #expect(try orphans(afterReportOf: [.init(staged, isComplete: false)]) == (duringRestore ? [] : ["data"]))
        #expect(try orphans(afterReportOf: []) == [])
        #expect(cluster.world.snapshot.all(VolumeCopies.self).map(\.id) == [VolumeSimulation.lineage])
    }

    @Test(arguments: ["shop", "blog"]) func movesOfOneStackStopTheirTasksTogether(second: String) throws {
        var world = try World(seed: 3, nodes: 2)
        try world.set("node1", .pause)
        try world.deploy("db", volumes: ["data"], labels: [StackLabel.name: "shop"])
        try world.deploy("web", volumes: ["files"], labels: [StackLabel.name: second])
        try world.set("node1", .active)
        for name in ["data", "files"] {
            world.elapsed += .seconds(1)
            let rules = OperationRules(view: AccessView(whole: world.snapshot), now: world.now)
            let move = try rules.move(try rules.record(named: name, on: nil, for: .write), OperationRequest())
            try world.commit { try $0.put(move) }
        }
        func finishCopy(_ index: Int) throws -> [VolumeOperation.Phase] {
            try world.reconcile()
            try world.change(VolumeOperation.self, world.snapshot.operations[index].id) {
                $0.steps["node1"] = .init(.copying)
            }
            try world.reconcile()
            return world.snapshot.operations.map(\.phase)
        }
        guard second == "shop" else { return #expect(try finishCopy(0) == [.stopping, .waiting]) }
        #expect(try finishCopy(0) == [.copying, .copying])
        #expect(try finishCopy(1) == [.stopping, .stopping])
    }

    @Test func moveIsRefusedBeforeAnythingStops() throws {
        var cluster = try cluster(nil)
        func refusal(to node: String?) -> String? {
            #expect(throws: Refusal.self) { try cluster.move(to: node) }?.description
        }
        #expect(refusal(to: "node2") == "the volume data is on node2 already")
        try cluster.world.updateService("db") {
            $0.taskTemplate.placement = Placement(constraints: ["node.hostname!=node3"])
        }
        #expect(refusal(to: "node3")?.hasPrefix("db.1 cannot run on node3: ") == true)
        try cluster.world.set("node1", .pause)
        #expect(refusal(to: nil)?.hasPrefix("no other node can take the volume data. node1 is not ready") == true)
        var used = NodeVolume(name: "data")
        used.containers = ["visitor"]
        try cluster.world.report([used], from: "node2")
        #expect(
            refusal(to: "node3") == "containers outside of services use the volume data: visitor. Remove them first")
    }
}
