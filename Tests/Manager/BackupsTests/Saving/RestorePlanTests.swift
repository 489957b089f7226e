import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Backups
@testable import ControlAPI
@testable import DataPlanning
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct RestorePlanTests {
    private let shop = BackupScope(stack: "shop")

    /// The stack `shop` has two volumes in one task on `node1`, and one on `node3`. It has one backup.
    private func cluster() async throws -> BackedUpCluster {
        var cluster = try BackedUpCluster()
        let labels = [StackLabel.name: "shop"]
        try cluster.world.deploy("shop_db", volumes: ["tables", "log"], labels: labels, on: "node.hostname==node1")
        try cluster.world.deploy("shop_web", volumes: ["pages"], labels: labels, on: "node.hostname==node3")
        try await cluster.run()
        return cluster
    }

    private func plan(
        _ scope: BackupScope, in cluster: BackedUpCluster, from backup: ClusterBackup? = nil, tokenID: String? = nil
    ) throws -> [OperationSummary] {
        let world = cluster.world
        let rules = OperationRules(view: try AccessView(world.snapshot, tokenID: tokenID), now: world.now)
        return try RestorePlan(scope, from: backup, OperationRequest(), rules)
            .summaries(VolumeOverview(world.snapshot, nil, at: world.now))
    }

    private func lines(_ plan: [OperationSummary]) -> [String] {
        plan.map { "\($0.volumes.joined(separator: ",")) \($0.source)>\($0.target)" }.sorted()
    }

    @Test func volumesOfOneNodeAreRestoredByOneOperation() async throws {
        let cluster = try await cluster()
        let whole = try plan(shop, in: cluster)
        #expect(lines(whole) == ["log,tables node1>node1", "pages node3>node3"] && whole.last?.warnings == nil)
        #expect(lines(try plan(BackupScope(service: "shop_web"), in: cluster)) == ["pages node3>node3"])
        let refusal = #expect(throws: Refusal.self) { try plan(BackupScope(stack: "other"), in: cluster) }
        #expect(refusal?.description == "there is no backup of the stack other")
    }

    @Test func volumesOfALostNodeGoToAnotherOneTogether() async throws {
        var cluster = try await cluster()
        try cluster.world.change(Service.self, "shop_db") { $0.spec.taskTemplate.placement = nil }
        try cluster.world.change(Node.self, "node1") { $0.status = NodeStatus(state: .down) }
        #expect(lines(try plan(shop, in: cluster)) == ["log,tables node1>node2", "pages node3>node3"])
    }

    @Test func incompleteBackupIsUsedOnlyIfNamedAndThenWithAWarning() async throws {
        var cluster = try await cluster()
        try cluster.world.change(Node.self, "node3") { $0.status = NodeStatus(state: .down) }
        try await cluster.run()
        try cluster.world.change(Node.self, "node3") { $0.status = NodeStatus(state: .ready) }
        let backups = cluster.world.snapshot.backups
        let usual = try #require(try plan(shop, in: cluster).last)
        #expect(usual.backupID == backups[0].id)
        #expect(usual.warnings == ["the newer backup \(backups[1].id) lacks some data of the stack shop"])
        let named = try plan(shop, in: cluster, from: backups[1]).last?.warnings
        #expect(named?.count == 1 && named?.first?.hasPrefix("pages of node3 gets its data of") == true)
    }

    @Test func backupOfAStackHasAllDataWithoutExcludedAndLaterVolumes() async throws {
        var cluster = try await cluster()
        let labels = [StackLabel.name: "shop"]
        let excluding = labels.merging([Label.backupExclude.name: "/v0"]) { $1 }
        try cluster.world.change(Service.self, "shop_db") { $0.spec.labels = excluding }
        try await cluster.run(stack: "shop")
        try cluster.world.deploy("shop_new", volumes: ["later"], labels: labels, on: "node.hostname==node3")
        let newest = try #require(cluster.world.snapshot.backups.last)
        for scope in [shop, BackupScope(service: "shop_db")] {
            #expect(try plan(scope, in: cluster).last?.backupID == newest.id && newest.stack == "shop")
        }
    }

    @Test func backupOfAStackThatHasFailedToSaveAVolumeIsPassedOver() async throws {
        var cluster = try await cluster()
        try cluster.world.change(Node.self, "node3") { $0.status = NodeStatus(state: .down) }
        try await cluster.run(stack: "shop")
        try cluster.world.change(Node.self, "node3") { $0.status = NodeStatus(state: .ready) }
        let backups = cluster.world.snapshot.backups
        #expect(try plan(shop, in: cluster).last?.backupID == backups[0].id && backups.count == 2)
    }

    @Test func teamThatMayChangeAPartOfAStackRestoresNothing() async throws {
        var cluster = try await cluster()
        let policy = AccessPolicy(rules: [.init(kind: .any, access: .write, labels: ["team=red"])])
        let token = AccessToken(id: "red", createdAt: cluster.world.now, name: "red", hash: "red", policy: policy)
        try cluster.world.commit { try $0.put(token) }
        #expect(#expect(throws: Refusal.self) { try plan(shop, in: cluster, tokenID: "red") }?.code == .notFound)
        let row = try #require(cluster.world.snapshot.all(VolumeBackup.self).first { $0.volume.name == "pages" })
        try cluster.world.change(VolumeBackup.self, row.id) { $0.volume.labels = ["team": "red"] }
        #expect(#expect(throws: Refusal.self) { try plan(shop, in: cluster, tokenID: "red") }?.code == .forbidden)
    }

    @Test func anonymousVolumesAndFilesAreNamedByTheirPathsInTheContainer() async throws {
        var row = try #require(
            try await cluster().world.snapshot.all(VolumeBackup.self).first { $0.volume.name == "log" })
        let paths = ["/v1/a/./b", "v1/a", "/v10/a", "/v1", "a/../b"]
        #expect(paths.map { row.relativePath(of: $0) } == ["a/b", "v1/a", "v10/a", "", nil])
        var part = Mount(type: .volume, source: "log", target: "/v1")
        part.volumeOptions = Mount.VolumeOptions()
        part.volumeOptions?.subpath = "part"
        #expect(paths.map { row.relativePath(of: $0, mounts: [part]) } == ["part/a/b", "v1/a", "v10/a", "part", nil])
        row.volume.owner = "shop_db.1"
        row.volume.labels = ["martlet.volume.target": "/var/lib/db"]
        #expect(row.displayName == "shop_db.1:/var/lib/db" && row.isCalled(row.displayName) && row.isCalled("log"))
        #expect(row.relativePath(of: "/var/lib/db/rows") == "rows")
    }
}
