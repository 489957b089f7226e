import ContainerTestSupport
import Model
import Platform
import TestSupport
import Testing

@testable import Engine
@testable import Volumes

@Suite(.enabled(if: canRunContainers && Probe.hasProgram("restic"), "needs restic and root"), .timeLimit(.minutes(15)))
struct RecoveryStepTests {
    /// A task of a database server, whose user has chosen to go from the volume `old` to an empty `new`.
    private func database(on volume: String, _ node: TestNode) throws -> ContainerSpecification {
        var result = node.specification("", name: "db.1.\(Identifier.random())")
        result.entrypoint = ["/bin/sh", "-c", "exec sleep 1000", "start.sh", "mysqld"]
        result.mounts = [try MountText.parse("\(volume):/var/lib/mysql")]
        result.labels["com.docker.swarm.service.name"] = "db"
        result.database = DatabaseRules()
        result.database?.keepsData = true
        result.database?.choices = [.init(of: "old", by: "new", copies: false)]
        return result
    }

    @Test func databaseStartsOnAVolumeThatItHadLeftOnceThatIsRestoredInPlace() async throws {
        let node = try await TestNode.open(try TestFolder())
        let rows = { (volume: String) in node.engine.volumes.local.data(volume) + "/rows" }
        for volume in ["old", "new"] {
            let id = try await node.run(database(on: volume, node))
            try Files.write(rows(volume), Array(volume.utf8))
            try await node.engine.remove(id, force: true)
        }
        let refusal = await #expect(throws: EngineError.self) { _ = try await node.run(database(on: "old", node)) }
        #expect(refusal?.message.hasPrefix("db would start on older files") == true)

        let test = try await TestRepository()
        try await test.shell("mkdir saved; printf saved > saved/rows")
        let backup = try await test.restic.save(test.folder.file("saved"), tags: [], options: [])
        let drivers = VolumeDrivers(test.restic.host, loop: node.loop)
        let parts = VolumeParts(
            volumes: node.engine.containerVolumes, pool: drivers.martlet.pool, leases: drivers.martlet.leases,
            rsync: Rsync(runDirectory: drivers.host.runDirectory, loop: node.loop), containers: node.engine,
            host: drivers.host, loop: node.loop)
        let snapshots = ["old": backup.snapshotID]
        let operation = VolumeOperation(
            id: "restore", .recovery(backups: snapshots), [NodeVolume(name: "old")], from: "n", to: "n", at: .zero)
        let step = RecoveryStep(operation: operation, parts: parts)
        try await step.fetch(snapshots, with: test.restic) { _ in }
        _ = try await step.install(snapshots)

        _ = try await node.run(database(on: "old", node))
        #expect(try Files.readText(rows("old")) == "saved")
        withExtendedLifetime(test) {}
        await node.close()
    }
}
