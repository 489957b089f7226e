import Engine
import Model
import Platform
import TestSupport

@testable import Volumes

/// A restic repository in a temporary folder.
final class TestRepository {
    let folder: TemporaryDirectory
    let loop: EventLoop
    /// The client that has the passphrase.
    let owner: Restic
    /// The client that has the key of the nodes, which saves half a second in each call.
    private(set) var restic: Restic

    init() async throws {
        folder = try TemporaryDirectory("restic")
        loop = try EventLoop(name: "test-restic")
        let engine = NodeEngine.Configuration(
            engineID: "test", dataDirectory: folder.file("data"), runDirectory: folder.file("run"))
        let repository = BackupRepository(
            .volumes, of: BackupTarget(url: folder.file("target")), key: .init(password: "passphrase"), clusterID: "c")
        owner = Restic(repository: repository, host: VolumeHost(engine) { true }, loop: loop)
        restic = owner
        try await owner.openOrCreate()
        restic.repository.key = try await owner.nodeKey(keeping: nil)
    }

    deinit { loop.stop() }

    /// Runs a shell script in the temporary folder, and returns its output.
    @discardableResult
    func shell(_ script: String) async throws -> String {
        try await Program("bash").run("-euc", "cd \"$0\"\n" + script, folder.path, loop: loop)
    }
}
