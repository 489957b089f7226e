import Model
import Platform
import Store
import Synchronization
import TestSupport
import Testing

@testable import Backups
@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct UnsavedDataTests {
    private func cluster(mounting mounts: [Mount], image: String = "app:1") throws -> BackedUpCluster {
        var cluster = try BackedUpCluster()
        try cluster.world.deploy("app", volumes: [], on: "node.hostname==node1") {
            $0.mode = .global
            $0.taskTemplate.containerSpec?.image = image
            $0.taskTemplate.containerSpec?.mounts = mounts
        }
        return cluster
    }

    @Test func nodeIsAskedAboutWritableSystemPathsThatCouldHoldData() throws {
        let paths = ["/usr/local/db/", "/var/lib/docker/volumes/db/_data", "/var/run/docker.sock", "/lib/modules"]
        let mounts = paths.enumerated().map { Mount(type: .bind, source: $1, target: "/\($0)") }
        let cluster = try cluster(
            mounting: mounts + [Mount(type: .bind, source: "/var/log", target: "/log", readOnly: true)])
        let used = cluster.world.snapshot.volumeOrders(for: "node1").folders?.used
        #expect(used == ["/usr/local/db", "/var/lib/docker/volumes/db/_data"])
    }

    @Test(arguments: [("/usr/local/db", FolderKind.system), ("/mnt/nfs/db", .shared)])
    func directoryThatNoBackupReadsIsNamedUntilALabelExcludesIt(path: String, kind: FolderKind) async throws {
        var cluster = try cluster(mounting: [Mount(type: .bind, source: path, target: "/db")])
        var directory = NodeVolume(folder: path, kind)
        directory.isSystemDirectory = kind == .system ? true : nil
        try cluster.world.report([directory], from: "node1")
        try await cluster.run()
        #expect(cluster.last?.isComplete == false && cluster.last?.leftOut == cluster.listing.warnings)
        #expect(cluster.listing.warnings.map { $0.hasPrefix("the directory \(path) ") } == [true])
        try cluster.label("app", [Label.backupExclude.name: "/db"])
        try await cluster.run()
        #expect(cluster.last?.isComplete == true && cluster.listing.warnings == [])
    }

    @Test func serverThatHasWrittenNoFileIsNamedUntilItHasOneOrIsExcluded() async throws {
        var cluster = try cluster(mounting: [Mount(type: .volume, source: "keys", target: "/data")], image: "redis:7")
        try cluster.world.report([NodeVolume(name: "keys")], from: "node1")
        cluster.storage.state.withLock { $0.savedSize = 0 }
        try await cluster.run()
        #expect(cluster.last?.isComplete == false && cluster.last?.leftOut == cluster.listing.warnings)
        #expect(cluster.listing.warnings.map { $0.hasPrefix("the backup has no data of app") } == [true])
        try cluster.label("app", [Label.backup.name: "false"])
        #expect(cluster.listing.warnings == [])
        try cluster.label("app", [:])
        cluster.storage.state.withLock { $0.savedSize = 100 }
        try await cluster.run()
        #expect(cluster.last?.isComplete == true && cluster.listing.warnings == [])
    }

    @Test(arguments: [("/data", 0), ("/tmp", 1)])
    func serverWithItsFileOnATmpfsIsACache(target: String, warnings: Int) throws {
        let cluster = try cluster(mounting: [Mount(type: .tmpfs, target: target)], image: "redis:7")
        #expect(UnsavedData(selection: BackupSelection(cluster.world.snapshot)).messages.count == warnings)
    }

    @Test(
        arguments: [
            ("docker.io/bitnami/redis:7", [], true), ("valkey/valkey", ["--save", ""], true),
            ("app:1", ["sh", "-c", "exec /usr/bin/redis-server"], true), ("redis:7", ["redis-cli", "ping"], false),
            ("redis:7", ["redis-server", "a.conf", "--sentinel"], false), ("postgres:17", [], false),
        ] as [(String, [String], Bool)])
    func serverIsRecognizedByItsImageOrItsCommand(image: String, command: [String], isServer: Bool) throws {
        var spec = try #require(try BackedUpCluster().world.snapshot.all(Service.self).first).spec
        spec.taskTemplate.containerSpec?.image = image
        spec.taskTemplate.containerSpec?.args = command
        #expect(UnsavedData.keepsDataInMemory(spec) == isServer)
    }
}
