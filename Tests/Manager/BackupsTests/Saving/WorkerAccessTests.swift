import Model
import Platform
import Store
import Synchronization
import Testing

@testable import Backups
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10))) struct WorkerAccessTests {
    /// `node2` is a worker with the volume `data`, and `node3` one without volumes.
    private func cluster() throws -> BackedUpCluster {
        var cluster = try BackedUpCluster()
        try cluster.world.change(BackupConfiguration.self, BackupConfiguration.onlyID) {
            $0.settings.target = BackupTarget(url: "s3:https://s3.test/bucket")
            $0.settings.target?.credentials = ["AWS_SECRET_ACCESS_KEY": "the secret"]
            $0.settings.isAppendOnly = true
        }
        return cluster
    }

    @Test func workerIsSentNoCredentialsAndAManagerIs() async throws {
        var cluster = try cluster()
        try await cluster.run()
        let sent = try #require(cluster.storage.state.withLock { $0.requests.first })
        #expect(sent.repository.isThroughLeader == true)
        #expect(try !String(decoding: JSON.encode(sent), as: UTF8.self).contains("the secret"))
        try cluster.world.change(Node.self, "node1") { ($0.spec.role, $0.role) = (.manager, .manager) }
        #expect(try cluster.world.snapshot.backupRepository(for: "node1").target.credentials != nil)
    }

    @Test func gatewayTakesUploadsOnlyFromANodeWithVolumesWhileABackupRuns() throws {
        var world = try cluster().world
        #expect(world.snapshot.backupAccess(of: "node2")?.access == .locks)
        try world.commit { try BackupLoop.begin(in: &$0, volumeID: nil) }
        #expect(world.snapshot.backupAccess(of: "node2")?.access == .backup)
        #expect(world.snapshot.backupAccess(of: "node3") == nil && world.snapshot.backupAccess(of: "stranger") == nil)
    }

    @Test func workerMayReadDataOnlyWhileItFetchesItsOwnRestore() async throws {
        var cluster = try cluster()
        try cluster.world.deploy("web", volumes: ["pages"], on: "node.hostname==node3")
        try await cluster.run()
        try cluster.beginRestore(of: BackupScope(service: "db"))
        let access = { (world: World) in ["node2", "node3"].map { world.snapshot.backupAccess(of: $0)?.access } }
        #expect(access(cluster.world) == [.restore, .locks])
        try cluster.finishOperations()
        #expect(access(cluster.world) == [.locks, .locks])
    }
}
