import ContainerTestSupport
import Model
import Platform
import TestSupport
import Testing

@testable import Engine
@testable import Volumes

@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct VolumeReportTests {
    @Test(arguments: [false, true]) func volumeWithoutDataIsLostUnlessItIsBeingRemoved(isRemoved: Bool) async throws {
        let folder = try TestFolder()
        let loop = try EventLoop(name: "report-test", time: SystemTime())
        defer {
            loop.stop()
            folder.remove()
        }
        var configuration = NodeEngine.Configuration(
            engineID: "n1", dataDirectory: folder.path + "/data", runDirectory: folder.path + "/run")
        configuration.cgroupParent = "/martlet-test/\(Identifier.random().prefix(8))"
        let engine = try await NodeEngine.open(configuration, loop: loop)
        let work = NodeVolumeWork(VolumeDrivers(VolumeHost(configuration) { true }, loop: loop), engine: engine)
        let store = engine.containers.volumes
        var volume = Volume(name: "data")
        volume.lineage = Identifier.randomHex(bytes: 16)
        store.set("data", to: volume)

        // The volumes are listed while a caller holds the volume's name, and the pool has no data.
        await store.locks.enter("data")
        let listed = Signal()
        async let report = work.report {
            defer { listed.wake() }
            return VolumeReport(engineID: "n1", volumes: store.all.map { NodeVolume($0) })
        }
        for await _ in listed.wakes { break }
        if isRemoved { store.set("data", to: nil) }
        store.locks.leave("data")

        #expect(await report.volumes.map(\.isLost) == (isRemoved ? [] : [true]))
    }
}
