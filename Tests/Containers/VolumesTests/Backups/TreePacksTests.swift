import HTTP
import Platform
import TestSupport
import Testing

@testable import Volumes

@Suite(.enabled(if: Probe.hasProgram("restic"), "needs restic")) struct TreePacksTests {
    @Test func onlyTheIntactPackOfDirectoryListingsMayBeRead() async throws {
        let test = try await TestRepository()
        try await test.restic.save(randomBytes(20_000), as: "file", tags: [])
        let cipher = try ResticCipher(masterKey: try await test.restic.masterKey())
        let paths = try await test.shell("ls -S target/volumes/data/*/*").words
        let packs = try paths.map { try Files.read(test.folder.file(String($0))) }
        try #require(packs.count == 2)
        let (data, trees) = (packs[0], packs[1])
        let status = { @Sendable (pack: [UInt8]) async -> HTTPStatus? in
            do { try await TreePacks(cipher).require("pack") { Array(pack.suffix($0)) } } catch {
                return (error as? HTTPError)?.status
            }
            return .ok
        }
        #expect(await status(trees) == .ok)
        #expect(await status(data) == .forbidden)
        #expect(await status(Array(trees.dropLast())) == .notFound)
        var mutator = Mutator([Array(data.suffix(200))], spice: [[0xFF, 0xFF, 0xFF, 0xFF], [0, 0, 0, 0]], seed: 7)
        for _ in 0..<2_000 {
            let result = await status(mutator.next())
            #expect(result == .forbidden || result == .notFound)
        }
    }
}
