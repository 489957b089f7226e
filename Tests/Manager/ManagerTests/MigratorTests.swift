import Model
import Platform
import Store
import Testing

@testable import ControlAPI
@testable import Manager
@testable import ManagerTestSupport
@testable import Planning

struct MigratorTests {
    @Test func stepsAreCommittedOnlyAfterTheLastNodeIsUpgraded() async throws {
        let cluster = try await TestCluster()
        try await cluster.write { transaction in
            var row = try #require(transaction.get(Cluster.self, "cluster"))
            row.migration = nil
            try transaction.put(row)
            var old = TestCluster.node("old")
            old.description.protocolVersion = ProtocolVersion.oldestAccepted
            try transaction.put(old)
            var left = TestCluster.node("left", state: .down)
            left.description.protocolVersion = 13
            left.status.message = "left the cluster"
            try transaction.put(left)
        }
        let api = ClusterAPI(store: cluster.store, proposer: cluster.proposer, operations: cluster.members) { start }
        var migrator = Migrator(api: api, identifiers: RandomIdentifiers())
        let before = cluster.snapshot
        try await migrator.round()
        #expect(cluster.snapshot.revision == before.revision && before.nodesToUpgrade.map(\.id) == ["old"])

        try await cluster.change(Node.self, "old") { $0.description.protocolVersion = ProtocolVersion.current }
        try await migrator.round()
        #expect(cluster.snapshot.pendingMigrations.isEmpty)
        let left = try #require(cluster.snapshot.get(Node.self, "left"))
        #expect(left.status.reason == .left && left.version.index > before.revision)
    }
}
