import Engine
import Model
import Platform
import TestSupport
import Testing

@testable import Volumes

@Suite(.enabled(if: Probe.hasProgram("restic"), "needs restic")) struct ResticKeyTests {
    private struct StoredKey: Decodable {
        let cost: Int

        enum CodingKeys: String, CodingKey { case cost = "N" }
    }

    @Test func keyOfNodesOpensTheRepositoryAndOnlyThePassphraseIsStretched() async throws {
        let folder = try TemporaryDirectory("restic")
        let loop = try EventLoop(name: "test-restic")
        defer { loop.stop() }
        let engine = NodeEngine.Configuration(
            engineID: "test", dataDirectory: folder.file("data"), runDirectory: folder.file("run"))
        let repository = BackupRepository(
            .volumes, of: BackupTarget(url: folder.file("target")), key: .init(password: "passphrase"), clusterID: "c")
        let owner = Restic(repository: repository, host: VolumeHost(engine) { true }, loop: loop)
        try await owner.openOrCreate()

        var node = owner
        node.repository.key = try await owner.nodeKey(keeping: nil)
        try await node.save(Array("rows".utf8), as: "file", tags: [])
        #expect(try await owner.read("file", in: "latest") == Array("rows".utf8))
        #expect(try await owner.nodeKey(keeping: node.repository.key) == node.repository.key)

        let id = try #require(node.repository.key.id)
        let names = try Files.list(repository.url + "/keys")
        #expect(names.count == 2)
        for name in names {
            let cost = try JSON.decode(StoredKey.self, from: try Files.read("\(repository.url)/keys/\(name)")).cost
            // restic chooses the cost of a passphrase by the speed of the machine.
            #expect(name.hasPrefix(id) ? cost == 128 : cost > 128)
        }
    }
}
