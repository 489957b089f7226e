import Engine
import Model
import Platform
import TestSupport
import Testing

@testable import Volumes

@Suite(.enabled(if: Probe.hasProgram("restic"), "needs restic")) struct UploadCheckTests {
    /// The packs and the index of one real backup, which a check has accepted.
    private struct Backup {
        let cipher: ResticCipher
        let check: UploadCheck
        var packs: [[UInt8]] = []
        var index = ""

        init() async throws {
            let test = try await TestRepository()
            try await test.restic.save(Array(String(repeating: "row\n", count: 500).utf8), as: "file", tags: [])
            cipher = try ResticCipher(masterKey: try await test.restic.masterKey())
            check = UploadCheck(cipher)
            for path in try await test.shell("find target/volumes/{data,index,snapshots} -type f").lines.filter({
                !$0.isEmpty
            }) {
                let (bytes, parts) = (
                    try Files.read(test.folder.file(String(path))), path.split(separator: "/").map(String.init)
                )
                if let fingerprint = try check.verify(bytes, named: parts[parts.count - 1], in: parts[2]) {
                    check.note(pack: parts[parts.count - 1], fingerprint: fingerprint)
                    packs.append(bytes)
                } else if parts[2] == "index" {
                    _ = try ResticPack.decompress(Array(try cipher.open(bytes[...]).dropFirst()), upTo: 1 << 20) {
                        index += String(decoding: $0, as: UTF8.self)
                    }
                }
            }
        }

        func accepts(_ bytes: [UInt8], in folder: String) -> Bool {
            do { _ = try check.verify(bytes, named: Digest.hex(Digest.sha256(bytes)), in: folder) } catch {
                return false
            }
            return true
        }

        /// The blobs of a pack, and its decrypted header.
        func split(_ pack: [UInt8]) throws -> (blobs: [UInt8], header: [UInt8]) {
            let end = pack.count - 4 - Int(pack[pack.count - 4])
            return (Array(pack[..<end]), try cipher.open(pack[end..<pack.count - 4]))
        }

        func pack(_ blobs: [UInt8], header: [UInt8]) throws -> [UInt8] {
            let sealed = try cipher.seal(header)
            return blobs + sealed + [0, 8, 16, 24].map { UInt8(truncatingIfNeeded: sealed.count >> $0) }
        }
    }

    @Test func workerWithTheKeyCannotClaimTheBlobsOfOthers() async throws {
        let backup = try await Backup()
        try #require(backup.packs.count == 2)
        let blob = try #require(try ResticPack(verifying: backup.packs[0], backup.cipher).blobs.first)
        let other = String(repeating: "0", count: 64)
        let pack = Digest.hex(Digest.sha256(backup.packs[0]))
        let lie = #"[{"id":"\#(other)","blobs":[]}]"#
        let indexes = [
            backup.index, backup.index.replacing(blob.id, with: other), backup.index.replacing(pack, with: other),
            backup.index.replacing("]}\n", with: #"],"Packs":\#(lie)}"#),
            backup.index.replacing("]}\n", with: #"],"packs":\#(lie)}"#),
            #"{"packs":\#(lie),"# + backup.index.dropFirst(),
            #"{"supersedes":["\#(other)"],"# + backup.index.dropFirst(),
        ]
        let accepted = try indexes.map { backup.accepts(try backup.cipher.seal(Array($0.utf8)), in: "index") }
        #expect(accepted == [true, false, false, false, false, false, false])

        var (blobs, header) = try backup.split(backup.packs[0])
        #expect(backup.accepts(try backup.pack(blobs, header: header), in: "data"))
        header[header.count - 1] ^= 1
        #expect(!backup.accepts(try backup.pack(blobs, header: header), in: "data"))
        blobs = Array("not encrypted".utf8)
        #expect(["data", "index", "snapshots", "locks"].allSatisfy { !backup.accepts(blobs, in: $0) })
    }

    @Test func damagedHeadersAndIndexesAreRefusedOrTrue() async throws {
        let backup = try await Backup()
        let (blobs, header) = try backup.split(backup.packs[0])
        let truth = try ResticPack(verifying: backup.packs[0], backup.cipher).blobs.map(\.id)
        try await Mutator([header], spice: [[0xFF, 0xFF, 0xFF, 0xFF], [2], [0, 0, 0, 0]], seed: 75).feed { bytes, _ in
            guard let bytes = try? backup.pack(blobs, header: bytes),
                let pack = try? ResticPack(verifying: bytes, backup.cipher)
            else { return false }
            #expect(pack.blobs.map(\.id) == truth)
            return true
        }
        let known = try ResticIndex(content: Array(backup.index.utf8)).packs.map { ResticPack($0.blobs) }
        try await Mutator([Array(backup.index.utf8)], spice: [[2], Array("-1".utf8), [32]], seed: 75).feed { bytes, _ in
            guard let sealed = try? backup.cipher.seal(bytes), backup.accepts(sealed, in: "index") else { return false }
            let packs = (try? ResticIndex(content: bytes).packs.map { ResticPack($0.blobs) }) ?? [ResticPack([])]
            let isTrue = packs.allSatisfy(known.contains)
            #expect(isTrue)
            return true
        }
    }
}
