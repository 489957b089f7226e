import HTTP
import Model
import Platform
import Store
import Synchronization
import TestSupport
import Testing

@testable import Backups
@testable import ManagerTestSupport
@testable import Monitoring
@testable import Planning

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct BackupDamageTests {
    /// Two backups, of which a check has found the second damaged.
    private func damaged(isRepairable: Bool) async throws -> BackedUpCluster {
        var cluster = try BackedUpCluster()
        for _ in 0..<2 { try await cluster.run() }
        let rows = cluster.world.snapshot.all(VolumeBackup.self).sorted { $0.createdAt < $1.createdAt }
        cluster.storage.state.withLock {
            $0.damaged = [rows[1].id]
            $0.spreadsDamage = true
            $0.isRepairable = isRepairable
        }
        cluster.world.elapsed += .seconds(60)
        let verifier = cluster.verifier
        await #expect(throws: HTTPError.self) { try await verifier.verify(rows[1]) }
        return cluster
    }

    @Test func damagePutsEarlierBackupsInDoubtUntilTheyAreRead() async throws {
        var cluster = try await damaged(isRepairable: false)
        #expect(cluster.listing.backups.map(\.damage) == [.suspect, .damaged])
        #expect(cluster.listing.backups.map(\.isComplete) == [false, false])
        #expect(
            cluster.listing.warnings.map { $0.hasPrefix("the backup of data of node2 cannot be restored") } == [true])
        cluster.world.elapsed += .seconds(1)
        try await cluster.verifier.verify(
            try #require(cluster.world.snapshot.all(VolumeBackup.self).min { $0.createdAt < $1.createdAt }))
        #expect(cluster.listing.backups.map(\.isComplete) == [true, false])
    }

    @Test func noRepairIsSuggestedForAVolumeThatWaitsForTheDamagedBackup() async throws {
        var cluster = try await damaged(isRepairable: false)
        let fact = "the backup of data of node2 cannot be restored"
        #expect(cluster.listing.warnings.first { $0.hasPrefix(fact) }?.hasSuffix("if it can") == true)
        let row = try #require(cluster.world.snapshot.all(VolumeBackup.self).max { $0.createdAt < $1.createdAt })
        try cluster.world.change(ClusterVolume.self, ClusterVolume.id("data", on: "node2")) {
            $0.awaitedBackup = row.id
        }
        #expect(cluster.listing.warnings.first { $0.hasPrefix(fact) }?.hasSuffix("if it can") == false)
    }

    @Test(arguments: [true, false]) func backupAfterDamageIsOKOnlyIfItCanBeReadBack(isRepairable: Bool) async throws {
        var cluster = try await damaged(isRepairable: isRepairable)
        for _ in 0..<2 {
            try await cluster.run()
            #expect(cluster.listing.backups.last?.isComplete == isRepairable)
            #expect(cluster.listing.warnings.isEmpty == isRepairable)
        }
        let parents = cluster.storage.state.withLock { $0.requests.suffix(2).map { $0.items[0].parent != nil } }
        #expect(parents == [false, isRepairable])
        #expect((cluster.world.snapshot.backupConfiguration?.repair == nil) == isRepairable)
    }

    @Test func unreadableSnapshotPutsAllBackupsInDoubtOnceAndNothingIsRemoved() async throws {
        var cluster = try BackedUpCluster()
        try await cluster.run()
        cluster.storage.state.withLock { _ = $0.add([BackupTag.unreadable], to: .volumes) }
        try await cluster.run()
        #expect(cluster.listing.backups.first?.damage == .suspect)
        #expect(
            cluster.listing.warnings.contains {
                $0.hasPrefix("old backups were not removed: /backups/volumes is corrupt")
            })
        for _ in 0..<3 { try await cluster.run() }
        #expect(cluster.listing.backups.count == 5 && cluster.listing.backups.suffix(3).allSatisfy(\.isComplete))
        #expect(cluster.world.snapshot.backupConfiguration?.repair == nil)
    }

    @Test func backupThatHasLostTheSnapshotOfAVolumeIsDamaged() async throws {
        var cluster = try BackedUpCluster()
        try await cluster.run()
        cluster.storage.state.withLock { $0.stored[.volumes] = [] }
        try await cluster.run()
        #expect(cluster.listing.backups.map(\.damage) == [.damaged, nil])
        #expect(cluster.listing.backups[0].failures == ["data of node2: the target has lost the snapshot"])
    }

    @Test func indexIsRebuiltOnceWhileBackupsAreOff() async throws {
        var cluster = try await damaged(isRepairable: true)
        try cluster.world.change(BackupConfiguration.self, BackupConfiguration.onlyID) { $0.settings.isEnabled = false }
        for _ in 0..<3 { await cluster.pass(.seconds(60)) }
        #expect(cluster.storage.state.withLock { $0.rebuilds } == 2)
    }

    @Test(arguments: [true, false]) func drillFailsAtOnceForDamagedVolumesOrState(isVolume: Bool) throws {
        var cluster = try DrilledCluster()
        try cluster.deploy("shop_db", [DrilledCluster.volume("shop_data")])
        try cluster.backUp()
        cluster.hasDamagedVolumes = isVolume
        cluster.stateFailure = isVolume ? nil : "a pack is missing"
        let id = try cluster.begin()[0]
        let summary = try cluster.run(id)
        #expect(summary.result == .failed && summary.reason?.hasSuffix("a pack is missing") == true)
        #expect(cluster.snapshot.get(Drill.self, id)?.sites.allSatisfy { $0.nodeIDs.count <= 1 } == true)
        #expect(cluster.snapshot.drillFindings.count == 1)
        #expect((cluster.snapshot.backupConfiguration?.repair == .needsIndex) == isVolume)
    }
}
