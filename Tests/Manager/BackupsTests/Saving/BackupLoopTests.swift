import Model
import Platform
import Store
import Synchronization
import TestSupport
import Testing

@testable import Backups
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct BackupLoopTests {
    private let day = Duration.seconds(86_400)

    @Test(arguments: [1, 2, 3] as [UInt64])
    func failuresAndLostLeadersLeaveEachListedBackupWhole(seed: UInt64) async throws {
        var cluster = try BackedUpCluster()
        let storage = cluster.storage
        let foreign = storage.state.withLock { state in
            (state.random, state.failurePercent) = (SeededRandom(seed: seed), 8)
            return state.add([BackupTag.backup + "unknown"], to: .volumes)
        }
        func checkListedBackups(_ snapshot: Snapshot) {
            let states = storage.state.withLock { Set(($0.stored[.cluster] ?? []).compactMap(\.backupID)) }
            for backup in snapshot.backups where backup.phase == .done {
                #expect(states.contains(backup.id) && storage.ids(in: .volumes).isSuperset(of: backup.volumeBackups))
            }
        }
        for _ in 0..<60 {
            await cluster.pass(day / 2)
            checkListedBackups(cluster.world.snapshot)
        }
        storage.state.withLock { $0.failurePercent = 0 }
        for _ in 0..<2 { await cluster.pass(day) }
        let snapshot = cluster.world.snapshot
        #expect(cluster.listing.warnings == [] && (7...14).contains(snapshot.backups.count))
        #expect(storage.ids(in: .volumes) == Set(snapshot.backups.flatMap(\.volumeBackups) + [foreign]))
    }

    @Test func retentionKeepsTheNewestBackupOfEachPeriod() {
        let first = Timestamp("2026-01-01T03:00:00Z")!
        let backups = (0..<100).map {
            ClusterBackup(id: "\(first + day * $0)".prefix(10).description, at: first + day * $0)
        }
        var settings = BackupSettings()
        settings.keep = ["last": 0, "daily": 2, "weekly": 3, "monthly": 3]
        #expect(
            BackupRetention.kept(of: backups, by: settings).sorted() == [
                "2026-02-28", "2026-03-29", "2026-03-31", "2026-04-05", "2026-04-09", "2026-04-10",
            ])
    }

    @Test func lastBackupOfAVolumeStaysWhileItsNodeIsDown() async throws {
        var cluster = try BackedUpCluster()
        try cluster.world.change(BackupConfiguration.self, BackupConfiguration.onlyID) {
            $0.settings.keep = ["last": 1, "daily": 0, "weekly": 0, "monthly": 0]
        }
        await cluster.pass(day)
        let saved = cluster.storage.ids(in: .volumes)
        try cluster.world.change(Node.self, "node2") { $0.status = NodeStatus(state: .down) }
        for _ in 0..<5 { await cluster.pass(day) }
        let last = try #require(cluster.world.snapshot.backups.last)
        #expect(saved.count == 1 && cluster.storage.ids(in: .volumes) == saved && Set(last.volumeBackups) == saved)
        #expect(cluster.listing.warnings == ["the backup \(last.id) has not saved data on node2: the node is down"])
    }

    @Test func incompleteBackupsAndThoseOfOneVolumeDoNotPushOutCompleteOnes() async throws {
        var cluster = try BackedUpCluster()
        for _ in 0..<3 { try await cluster.run() }
        let complete = cluster.listing.backups
        for _ in 0..<4 { try await cluster.run(onlyData: true) }
        try cluster.world.change(Node.self, "node2") { $0.status = NodeStatus(state: .down) }
        for _ in 0..<4 { try await cluster.run() }
        #expect(cluster.listing.backups.starts(with: complete))
        #expect(cluster.listing.backups.map(\.volumes) == [1, 1, 1, 1, 1, 1, 0, 0, 0])
    }

    @Test func backupOfAnExcludedVolumeIsNoPartOfLaterOnes() async throws {
        var cluster = try BackedUpCluster(labels: [Label.backup.name: "false"])
        try await cluster.run(onlyData: true)
        try await cluster.run()
        #expect(cluster.world.snapshot.backups.map(\.volumeBackups.count) == [1, 0])
    }

    @Test func mistakesInTheLabelsOfAVolumeAreNamed() {
        let wrong = ["martlet.backup": "no", "martlet.bakup": "false", "martlet.backup.command": "dump"]
        #expect(wrong.allSatisfy { BackupLabel.mistake(inVolumeLabels: [$0.key: $0.value]) != nil })
        #expect(
            BackupLabel.mistake(inVolumeLabels: ["martlet.backup.pause": "false", "backup": "no", "mart": ""]) == nil)
    }

    @Test func failedBackupOfOneVolumeIsAWarning() async throws {
        var cluster = try BackedUpCluster()
        try await cluster.run()
        try cluster.world.change(Node.self, "node2") { $0.status = NodeStatus(state: .down) }
        try await cluster.run(onlyData: true)
        let id = try #require(cluster.listing.backups.last).id
        #expect(cluster.listing.warnings == ["the backup \(id) has not saved data on node2: the node is down"])
    }

    @Test func nodesRemoveTheirOwnLocksAndOnlyManagersGetThePassphrase() async throws {
        var cluster = try BackedUpCluster()
        try cluster.world.change(Node.self, "node1") { $0.spec.role = .manager }
        cluster.storage.state.withLock { $0.locks = [.cluster: ["node1"], .volumes: ["node1", "node2"]] }
        try await cluster.run()
        #expect(cluster.storage.state.withLock { $0.unlocked } == [.cluster: ["node1"], .volumes: ["node1", "node2"]])
    }

    @Test func failedCheckIsAWarningUntilABackupThatIsNoOlderWasRead() async throws {
        var cluster = try BackedUpCluster()
        for _ in 0..<3 { try await cluster.run() }
        let (rows, verifier) = (
            cluster.world.snapshot.all(VolumeBackup.self).sorted { $0.createdAt < $1.createdAt }, cluster.verifier
        )
        cluster.storage.state.withLock { $0.unreachable = [rows[1].id] }
        await #expect(throws: Refusal.self) { try await verifier.verify(rows[1]) }
        try await verifier.verify(rows[0])
        #expect(cluster.listing.warnings == ["'backup verify' has failed for data of node2: no answer"])
        try await verifier.verify(rows[2])
        #expect(cluster.listing.warnings == [])
    }

    @Test func failedBackupIsTriedThreeTimesAndBecomesOverdue() async throws {
        var cluster = try BackedUpCluster()
        try cluster.world.change(BackupConfiguration.self, BackupConfiguration.onlyID) { $0.nodeKey = nil }
        let due = try #require(cluster.listing.nextAt)
        await cluster.pass(due - cluster.world.now - .seconds(1))
        #expect(cluster.listing.backups.isEmpty)
        for _ in 0..<20 { await cluster.pass(.seconds(300)) }
        #expect(
            cluster.listing.backups.map(\.phase) == [.failed, .failed, .failed] && cluster.listing.nextAt == due + day)
        #expect(cluster.listing.warnings.last == "the backup that was due at \(due) is overdue")
    }

    @Test(
        arguments: [
            ([:], [true]), ([Label.backup.name: "false"], []), ([Label.backupPause.name: "false"], [false]),
            ([Label.backupCommand.name: "dump"], [false]),
            ([Label.backupCommand.name: "dump", Label.backupPause.name: "true"], [true]),
        ] as [([String: String], [Bool])])
    func labelsOfAServiceChooseAndPauseItsVolumes(labels: [String: String], pauses: [Bool]) async throws {
        var cluster = try BackedUpCluster(labels: labels)
        let task = try #require(cluster.world.running("db").first)
        try cluster.world.change(ClusterTask.self, task.id) { $0.status.containerStatus = .init(containerID: "c1") }
        await cluster.pass(day)
        let requests = cluster.storage.state.withLock { $0.requests }
        #expect(requests.flatMap(\.items).map(\.mayPause) == pauses)
        #expect(requests.first?.commands["c1"] == labels[Label.backupCommand.name])
        #expect(requests.allSatisfy { $0.repository.name == .volumes && $0.repository.key.password == "node" })
    }

    @Test func credentialsStayWithTheirTargetAndAreNeverShown() throws {
        var settings = BackupSettings()
        (settings.target, settings.passphrase) = (BackupTarget(url: "s3:one.test/bucket"), "correct horse battery")
        settings.target?.credentials = ["AWS_ACCESS_KEY_ID": "secret", "AWS_SECRET_ACCESS_KEY": "secret"]
        settings = try BackupSettings().updated(by: settings)
        #expect(try settings.updated(by: BackupSettings()) == settings)
        #expect(settings.shown.target == BackupTarget(url: "s3:one.test/bucket") && settings.shown.passphrase == nil)
        var change = BackupSettings()
        change.target = BackupTarget(url: "s3:two.test/bucket")
        #expect(
            #expect(throws: Refusal.self) { try settings.updated(by: change) }?.description.hasPrefix(
                "an S3 target needs") == true)
    }
}
