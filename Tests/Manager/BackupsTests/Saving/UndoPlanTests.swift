import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Backups
@testable import ControlAPI
@testable import DataPlanning
@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct UndoPlanTests {
    /// The stack `shop` on `node1` and `node3` was restored, and then the service `db` on `node2`.
    private func cluster() async throws -> BackedUpCluster {
        var cluster = try BackedUpCluster()
        let labels = [StackLabel.name: "shop"]
        try cluster.world.deploy("shop_db", volumes: ["tables", "log"], labels: labels, on: "node.hostname==node1")
        try cluster.world.deploy("shop_web", volumes: ["pages"], labels: labels, on: "node.hostname==node3")
        try await cluster.run()
        for scope in [BackupScope(stack: "shop"), BackupScope(service: "db")] {
            cluster.world.elapsed += .seconds(60)
            try cluster.beginRestore(of: scope)
            try cluster.finishOperations()
        }
        return cluster
    }

    private func plan(_ scope: BackupScope = BackupScope(), in world: World) throws -> UndoPlan {
        try UndoPlan(nil, scope, OperationRules(view: AccessView(whole: world.snapshot), now: world.now))
    }

    private func names(_ plan: UndoPlan) -> [[String]] { plan.operations.map { $0.volumes.map(\.name).sorted() } }

    @Test func eachUndoTakesAllVolumesOfTheLastRestoreThatIsLeft() async throws {
        var cluster = try await cluster()
        for expected in [[["data"]], [["log", "tables"], ["pages"]]] {
            let plan = try plan(in: cluster.world)
            #expect(names(plan) == expected)
            try cluster.world.commit { for operation in plan.operations { try $0.put(operation) } }
            try cluster.world.settle()
            try cluster.finishOperations()
        }
        let refusal = #expect(throws: Refusal.self) { try plan(in: cluster.world) }
        #expect(refusal?.description.hasPrefix("there is no restore to undo") == true)
    }

    @Test func undoOfOneServiceNamesTheVolumesThatKeepTheRestoredData() async throws {
        let world = try await cluster().world
        let plan = try plan(BackupScope(service: "shop_db"), in: world)
        #expect(names(plan) == [["log", "tables"]])
        let warnings = plan.summaries(VolumeOverview(world.snapshot, nil, at: world.now)).last?.warnings
        #expect(warnings?.map { $0.hasPrefix("the volume pages on node3 was restored by the same command") } == [true])
    }

    @Test func undoOfAVolumeThatItsServiceHasLeftSaysHowToUseTheData() async throws {
        var world = try await cluster().world
        let id = ClusterVolume.id("tables", on: "node1")
        try world.change(ClusterVolume.self, id) { $0.replacements = [.init(of: "tables", by: "rows", copies: true)] }
        let warnings = { (world: World) throws -> [String]? in
            let rules = OperationRules(view: AccessView(whole: world.snapshot), now: world.now)
            return try UndoPlan(world.snapshot.get(ClusterVolume.self, id), BackupScope(), rules)
                .summaries(VolumeOverview(world.snapshot, nil, at: world.now)).last?.warnings
        }
        let command = "'clusterctl volume replace --empty rows tables'"
        #expect(try warnings(world)?.contains { $0.contains(command) } == false)
        try world.remove("shop_db")
        #expect(try warnings(world)?.contains { $0.contains(command) } == true)
    }

    @Test func undoOfARestoreOnAnotherNodeBringsTheTaskBackOnceItsNodeHasCleanedUp() async throws {
        var cluster = try BackedUpCluster()
        try await cluster.run()
        let backup = try #require(cluster.world.snapshot.all(VolumeBackup.self).first)
        let rules = OperationRules(view: AccessView(whole: cluster.world.snapshot), now: cluster.world.now)
        let restore = try rules.recovery(of: backup, OperationRequest(target: "node3"))
        try cluster.world.commit { try $0.put(restore) }
        try cluster.world.settle()
        try cluster.finishOperation()
        #expect(cluster.world.nodes("db") == ["node3"])
        let refusal = #expect(throws: Refusal.self) { try plan(in: cluster.world) }
        #expect(refusal?.description.hasPrefix("another operation on the volume data") == true)

        try cluster.world.report([], from: "node2")
        try cluster.world.change(VolumeOperation.self, restore.id) {
            $0.steps = ["node2": .init(.done), "node3": .init(.done)]
        }
        let undo = try #require(try plan(in: cluster.world).operations.first)
        #expect(undo.sourceID == "node3" && undo.targetID == "node2")
        try cluster.world.commit { try $0.put(undo) }
        try cluster.world.settle()
        try cluster.finishOperation()
        #expect(cluster.world.nodes("db") == ["node2"])
        #expect(cluster.world.snapshot.all(ClusterVolume.self).allSatisfy { $0.lastRestore == nil })
    }
}

extension BackedUpCluster {
    mutating func beginRestore(of scope: BackupScope) throws {
        let rules = OperationRules(view: AccessView(whole: world.snapshot), now: world.now)
        let plan = try RestorePlan(scope, from: nil, OperationRequest(), rules)
        try world.commit { for operation in plan.operations { try $0.put(operation) } }
        try world.settle()
    }

    /// The nodes do their part in all operations that replace volumes in place, and clean up.
    mutating func finishOperations() throws {
        for _ in 0..<4 {
            for operation in world.snapshot.operations where !world.snapshot.isSettled(operation) {
                guard operation.phase != .waiting, operation.phase != .stopping else { continue }
                let nodeID = operation.targetID
                var report = VolumeReport(
                    engineID: nodeID, volumes: world.snapshot.volumes(onNode: nodeID).map(\.volume))
                report.steps = [operation.id: .init(operation.phase)]
                try world.commit {
                    _ = try VolumeInventory(report: report, nodeID: nodeID, isFirst: false).write(to: &$0)
                }
            }
            try world.settle()
        }
        try #require(world.snapshot.operations.allSatisfy { $0.phase == .done })
    }
}
