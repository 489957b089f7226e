import Model
import Platform
import Store
import Synchronization
import TestSupport
import Testing

@testable import Backups
@testable import ManagerTestSupport

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct TargetOwnershipTests {
    private let day = Duration.seconds(86_400)

    /// A cluster that was recovered, has turned its backups on, and keeps only the last one.
    private func recovered() async throws -> BackedUpCluster {
        var cluster = try BackedUpCluster()
        try await cluster.recover(on: "node2")
        try cluster.finishOperation()
        try cluster.world.addNode(cluster.storage.nodeID)
        try cluster.world.change(BackupConfiguration.self, BackupConfiguration.onlyID) {
            $0.settings.isEnabled = true
            $0.settings.keep = ["last": 1, "daily": 0, "weekly": 0, "monthly": 0]
        }
        return cluster
    }

    /// Another cluster makes a backup a minute later.
    private func addForeignBackup(to cluster: inout BackedUpCluster, tags: [String] = []) {
        cluster.world.elapsed += .seconds(60)
        cluster.storage.state.withLock { [now = cluster.world.now] state in
            state.now = now
            _ = state.add([BackupTag.backup + "foreign", BackupTag.state] + tags, to: .cluster)
        }
    }

    @Test func recoveredClusterDeletesNothingWhileItMayBeATrial() async throws {
        var cluster = try await recovered()
        let inherited = cluster.storage.ids(in: .volumes)
        for _ in 0..<7 { await cluster.pass(day) }
        #expect(cluster.listing.backups.count == 1 && cluster.storage.ids(in: .volumes).isSuperset(of: inherited))
        for _ in 0..<2 { await cluster.pass(day) }
        #expect(cluster.storage.ids(in: .volumes).count == 1 && cluster.listing.warnings == [])
    }

    @Test func recoveredClusterStopsWhenTheRealOneMakesABackupUntilItTakesOver() async throws {
        var cluster = try await recovered()
        try await cluster.run()
        addForeignBackup(to: &cluster)
        let stored = cluster.storage.ids(in: .cluster)
        for _ in 0..<10 { await cluster.pass(day) }
        #expect(cluster.storage.ids(in: .cluster) == stored)
        #expect(cluster.listing.warnings.first?.contains("another cluster uses the target") == true)
        let ownership = TargetOwnership(
            cluster.world.snapshot, stored: cluster.storage.state.withLock { $0.stored[.cluster] ?? [] })
        let takeover = ownership.confirmed(at: cluster.world.now)
        try cluster.world.change(BackupConfiguration.self, BackupConfiguration.onlyID) { $0.takeover = takeover }
        try await cluster.run()
        #expect(cluster.last?.isComplete == true && cluster.listing.warnings == [])
    }

    @Test(arguments: [false, true])
    func realClusterWarnsOfATrialAndStopsOnlyAfterAConfirmedTakeover(wasRecovered: Bool) async throws {
        var cluster = try await wasRecovered ? recovered() : BackedUpCluster()
        try await cluster.run()
        let trial = BackupTag.takeover + cluster.world.now.description
        addForeignBackup(to: &cluster, tags: [trial])
        try await cluster.run()
        #expect(cluster.last?.isComplete == true)
        #expect(cluster.listing.warnings.first?.hasPrefix("another cluster has written the backup foreign") == true)
        try await cluster.run()
        #expect(cluster.listing.warnings == [])
        addForeignBackup(to: &cluster, tags: [trial, BackupTag.confirmed])
        try await cluster.run()
        #expect(cluster.last?.phase == .failed)
    }

    @Test func recoveryFromTheBackupOfAPossibleTrialSaysSo() async throws {
        var cluster = try await recovered()
        let origin = try #require(cluster.last).id
        try await cluster.recover(on: "third")
        #expect(
            cluster.listing.warnings.contains {
                $0.contains("If that was a trial") && $0.contains("--backup \(origin)")
            })
    }
}
