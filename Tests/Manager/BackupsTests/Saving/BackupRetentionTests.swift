import Model
import Platform
import Store
import Synchronization
import TestSupport
import Testing

@testable import Backups
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct BackupRetentionTests {
    private let day = Duration.seconds(86_400)

    /// The stack `shop` with `data` on node2, and the stack `blog` with `pages` on node3.
    private func twoStacks(keep: [String: Int]? = nil) throws -> BackedUpCluster {
        var cluster = try BackedUpCluster(labels: [StackLabel.name: "shop"])
        try cluster.world.deploy(
            "web", volumes: ["pages"], labels: [StackLabel.name: "blog"], on: "node.hostname==node3")
        try cluster.world.report([NodeVolume(name: "pages")], from: "node3")
        try cluster.world.change(BackupConfiguration.self, BackupConfiguration.onlyID) { $0.settings.keep = keep }
        return cluster
    }

    private func configure(_ cluster: inout BackedUpCluster, _ plan: BackupSettings.StackPlan) throws {
        var changes = BackupSettings()
        changes.stacks = ["shop": plan]
        let former = try #require(cluster.world.snapshot.backupConfiguration).settings
        let settings = try former.updated(by: changes, at: cluster.world.now)
        try cluster.world.change(BackupConfiguration.self, BackupConfiguration.onlyID) { $0.settings = settings }
    }

    @Test(arguments: ["blog", nil]) func lastBackupOfARemovedStackStaysFor90Days(scope: String?) async throws {
        var cluster = try twoStacks(keep: ["last": 1, "daily": 0, "weekly": 0, "monthly": 0])
        try await cluster.run(stack: scope)
        try cluster.world.remove("web")
        try cluster.world.report([], from: "node3")
        for _ in 0..<4 { try await cluster.run(stack: "shop") }
        await cluster.pass(day * 89)
        let names = { (cluster: BackedUpCluster) in
            Set(cluster.world.snapshot.all(VolumeBackup.self).map(\.volume.name))
        }
        #expect(names(cluster) == ["data", "pages"])
        await cluster.pass(day * 2)
        #expect(names(cluster) == ["data"] && cluster.listing.backups.count == 1)
    }

    @Test func stackWithItsOwnScheduleIsSavedEvery15MinutesAndPushesNoOtherBackupOut() async throws {
        var cluster = try twoStacks()
        #expect(throws: Refusal.self) { try configure(&cluster, .init(schedule: "0,50 * * * *")) }
        try configure(&cluster, .init(schedule: "*/15 * * * *", keep: ["last": 6]))
        try await cluster.run(stack: "blog")
        for _ in 0..<24 { await cluster.pass(.seconds(300)) }
        let scopes = cluster.listing.backups.map(\.only)
        #expect(scopes == ["the stack blog"] + Array(repeating: "the stack shop", count: 6))
        #expect(cluster.listing.warnings == [])
        try configure(&cluster, .init(schedule: ""))
        await cluster.pass(.seconds(900))
        #expect(cluster.listing.backups.map(\.only) == scopes && cluster.listing.settings?.stacks == nil)
    }

    @Test func failureOfOneStackStaysAWarningAfterTheBackupOfAnother() async throws {
        var cluster = try twoStacks()
        try cluster.world.change(Node.self, "node3") { $0.status = NodeStatus(state: .down) }
        for stack in ["blog", "shop"] { try await cluster.run(stack: stack) }
        #expect(
            cluster.listing.warnings.map { $0.hasSuffix("has not saved pages on node3: the node is down") } == [true])
    }

    @Test func backupBeforeALossIsKeptWithAWarningUntilTheUserAcceptsIt() async throws {
        var cluster = try twoStacks(keep: ["last": 1, "daily": 0, "weekly": 0, "monthly": 0])
        try cluster.world.remove("web")
        try cluster.world.change(ClusterVolume.self, ClusterVolume.id("pages", on: "node3")) {
            $0.volume.labels = [BackupLabel.include: "false"]
        }
        cluster.storage.state.withLock { $0.savedSize = 1_000_000 }
        try await cluster.run()
        let full = try #require(cluster.listing.backups.last).id
        cluster.storage.state.withLock { $0.savedSize = 400_000 }
        for _ in 0..<3 { try await cluster.run() }
        #expect(cluster.listing.backups.count == 2 && cluster.listing.backups[0].id == full)
        #expect(
            cluster.listing.warnings.map { $0.contains("'clusterctl backup restore data --backup \(full)'") } == [true])
        try await cluster.run(onlyData: true)
        try await cluster.run()
        #expect(cluster.listing.warnings == [] && cluster.listing.backups[0].id == full)
    }

    @Test func firstPassOfTheNewestBackupIsTheNextParentAndNoOtherStays() async throws {
        var cluster = try BackedUpCluster()
        cluster.storage.state.withLock { $0.namesFirstPasses = true }
        for _ in 0..<5 { try await cluster.run() }
        let rows = cluster.world.snapshot.all(VolumeBackup.self).sorted { $0.createdAt < $1.createdAt }
        #expect(cluster.storage.ids(in: .volumes) == Set(rows.map(\.id) + [rows[2].firstPassID ?? ""]))
        #expect(cluster.storage.state.withLock { $0.requests.last?.items[0].parent } == rows[1].firstPassID)
    }

    @Test func reminderCountsThePlacesOfDataUntilBackupsAreSetUp() throws {
        var world = try World.withDatabase()
        try world.report([NodeVolume(name: "data"), NodeVolume(name: "unused")], from: "node2")
        #expect(BackupOverview(snapshot: world.snapshot, now: world.now).unsavedPlaces == 1)
        try world.setUpBackups()
        #expect(BackupOverview(snapshot: world.snapshot, now: world.now).unsavedPlaces == nil)
    }
}
