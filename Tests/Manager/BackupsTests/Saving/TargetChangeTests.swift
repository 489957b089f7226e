import Model
import Store
import Synchronization
import Testing

@testable import Backups
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10))) struct TargetChangeTests {
    @Test func backupsOfAFormerTargetAreNotListedUntilItIsTheTargetAgain() async throws {
        var cluster = try BackedUpCluster()
        try await cluster.run()
        let record = try #require(cluster.world.snapshot.volume("data", on: "node2"))
        let former = cluster.storage.state.withLock { $0.stored[.cluster] ?? [] }
        let listed = cluster.listing.backups.map(\.id)
        #expect(listed.count == 1)
        try cluster.world.commit { try $0.listBackups(in: []) }
        #expect(cluster.listing.backups.isEmpty && cluster.world.snapshot.backups(of: record).isEmpty)
        try cluster.world.commit { try $0.listBackups(in: former) }
        #expect(cluster.listing.backups.map(\.id) == listed && cluster.world.snapshot.backups(of: record).count == 1)
    }
}
