import Platform
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct BackupSimulationTests {
    @Test(arguments: [1, 2, 3, 4] as [UInt64])
    func backupHasOrNamesAllDataWhileVolumesMoveAndNodesFail(seed: UInt64) async throws {
        let simulation = try BackupSimulation(seed: seed)
        // On one thread, the requests to the nodes take their turns in a fixed order.
        let loop = try EventLoop(name: "backups")
        defer { loop.stop() }
        try await withTaskExecutorPreference(loop) { try await simulation.run(backups: 15) }
        #expect(await simulation.completeDespiteMoves > 0)
        #expect(await simulation.incomplete > 0)
    }
}
