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
        let test = try await TestRepository()
        let (owner, node, repository) = (test.owner, test.restic, test.owner.repository)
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
        withExtendedLifetime(test) {}
    }
}
