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
        try configure(&cluster, .init(schedule: "*/15 * * * *", keep: ["last": 6, "hourly": 0]))
        try await cluster.run(stack: "blog")
        for _ in 0..<24 { await cluster.pass(.seconds(300)) }
        let scopes = cluster.listing.backups.map(\.only)
        #expect(scopes == ["the stack blog"] + Array(repeating: "the stack shop", count: 6))
        #expect(cluster.listing.warnings == [])
        try configure(&cluster, .init(schedule: ""))
        await cluster.pass(.seconds(900))
        #expect(cluster.listing.backups.map(\.only) == scopes && cluster.listing.settings?.stacks == nil)
    }

    @Test(arguments: [
        ("0 3 * * *", 3, 0), ("0 */6 * * *", 3, 8), ("@hourly", 3, 48), ("*/15 * * * *", 16, 48),
    ]) func defaultRetentionFollowsTheSchedule(schedule: String, last: Int, hourly: Int) {
        var settings = BackupSettings()
        settings.stacks = ["shop": .init(schedule: schedule)]
        #expect(settings.shown.count(of: .last, for: "shop") == last && settings.shown.count(of: .last) == 3)
        #expect(settings.shown.count(of: .hourly, for: "shop") == hourly)
        settings.schedule = schedule
        settings.keep = ["last": 2]
        #expect(settings.shown.count(of: .last, for: "shop") == 2 && settings.shown.count(of: .hourly) == hourly)
    }

    @Test func backupsEvery15MinutesLeaveNoGapOfMoreThanAnHourInTwoDays() throws {
        let start = try #require(Timestamp("2026-01-01T00:00:00Z"))
        let backups = (0..<288).map { (number: Int) in
            ClusterBackup(id: "\(number)", at: start + .seconds(900 * number))
        }
        var settings = BackupSettings()
        settings.schedule = "*/15 * * * *"
        let kept = BackupRetention.kept(of: backups, by: settings).compactMap { Int($0) }
        #expect(Set(kept) == Set(stride(from: 95, to: 288, by: 4)).union(272..<288))
    }

    @Test func pinnedBackupStaysUnderItsNameUntilItIsUnpinned() async throws {
        var cluster = try twoStacks(keep: ["last": 1, "daily": 0, "weekly": 0, "monthly": 0])
        try await cluster.run()
        let first = try cluster.world.snapshot.completeBackup(nil)
        try cluster.world.commit { try $0.pin(first, as: "before-upgrade") }
        for _ in 0..<3 { try await cluster.run() }
        #expect(cluster.listing.backups.map(\.pin) == ["before-upgrade", nil])
        #expect(cluster.storage.ids(in: .volumes).isSuperset(of: first.volumeBackups))
        let (pinned, newest) = (
            try cluster.world.snapshot.completeBackup("before-upgrade"), try cluster.world.snapshot.completeBackup(nil)
        )
        #expect(pinned.id == first.id)
        for name in ["before-upgrade", "", "two words", first.id] {
            var transaction = Transaction(cluster.world.snapshot, at: cluster.world.now)
            #expect(throws: Refusal.self, "\(name)") { try transaction.pin(newest, as: name) }
        }
        try cluster.world.commit { try $0.pin(pinned, as: nil) }
        try await cluster.run()
        #expect(cluster.listing.backups.map(\.pin) == [nil])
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
            $0.volume.labels = [Label.backup.name: "false"]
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
