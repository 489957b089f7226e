import ContainerTestSupport
import Foundation
import GRPC
import Platform
import TestSupport
import Testing

@testable import Builder
@testable import Engine

@Suite struct FileReceiverTests {
    /// Feeds packets to a receiver, and answers what it says.
    private func receive(_ packets: [FilePacket], into path: String, limit: Int64 = 1000) throws -> [FilePacket] {
        var (rest, answers) = (packets[...], [FilePacket]())
        var receiver = FileReceiver(try FileTree(path), limit: limit, count: { _ in }, answer: { answers.append($0) })
        _ = try receiver.run { rest.popFirst().map { $0.encoded.isEmpty ? [8, 0] : $0.encoded } ?? [] }
        return answers
    }

    private func file(
        _ path: String, _ mode: UInt32 = 0o644, size: Int64 = 0, link: String = "",
        _ fill: (inout SyncedFile) -> Void = { _ in }
    ) -> FilePacket {
        var (packet, file) = (FilePacket(.file), SyncedFile())
        (file.path, file.mode, file.size, file.link) = (Array(path.utf8), mode, size, Array(link.utf8))
        fill(&file)
        packet.file = file
        return packet
    }

    private func data(_ id: UInt32, _ text: String) -> FilePacket {
        var packet = FilePacket(.data, id: id)
        packet.data = Array(text.utf8)
        return packet
    }

    private static let directory: UInt32 = 1 << 31 | 0o755
    private static let symbolicLink: UInt32 = 1 << 27 | 0o777

    @Test("files come with their kinds, modes, times and links; content is asked for, and may come mixed")
    func files() throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        let answers = try receive(
            [
                file("a", 1 << 23 | 0o755, size: 4) { $0.modified = 5_000_000_007 }, file("b", Self.directory),
                file("b/c", size: 2), file("b/empty"), file("b/hard", size: 4, link: "a"),
                file("b/soft", Self.symbolicLink, link: "../../etc/passwd"), FilePacket(.file), data(0, "12"),
                data(2, "x"),
                data(0, "34"), data(0, ""), data(2, "y"), data(2, ""), FilePacket(.end),
            ], into: folder.path)
        #expect(answers == [FilePacket(.request), FilePacket(.request, id: 2), FilePacket(.end)])
        #expect(try Files.read("\(folder.path)/a") == Array("1234".utf8))
        #expect(try Files.read("\(folder.path)/b/hard") == Array("1234".utf8))
        #expect(try Files.read("\(folder.path)/b/c") == Array("xy".utf8))
        var status = stat()
        #expect(stat("\(folder.path)/a", &status) == 0 && status.st_mode & 0o7777 == 0o4755 && status.st_nlink == 2)
        #expect(status.st_mtim.tv_sec == 5 && status.st_mtim.tv_nsec == 7)
        let target = try FileManager.default.destinationOfSymbolicLink(atPath: "\(folder.path)/b/soft")
        #expect(target == "../../etc/passwd")
    }

    @Test(
        "paths that lead elsewhere are refused",
        arguments: ["/etc/x", "../x", "a/../x", "missing/x", "link/x", "", "a//x", ".", "a/"])
    func hostilePaths(path: String) throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        #expect(throws: EngineError.self) {
            try receive(
                [file("a", Self.directory), file("link", Self.symbolicLink, link: "/tmp"), file(path)],
                into: folder.path)
        }
    }

    @Test func moreBytesThanAllowedAndContentThatNobodyAskedForAreRefused() throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        #expect(throws: EngineError.self) {
            try receive([file("a", size: 1), FilePacket(.file), data(0, "12345")], into: folder.path, limit: 4)
        }
        #expect(throws: EngineError.self) { try receive([FilePacket(.file), data(0, "1")], into: folder.path) }
        #expect(throws: EngineError.self) { try receive([file("b", size: 1)], into: folder.path) }
    }

    @Test func damagedPacketsAreErrorsAtWorst() async throws {
        let packets = [file("a/b", 0o644, size: 10, link: "x") { $0.attributes["user.a"] = [1] }, data(3, "text")]
        let corpus = packets.map(\.encoded)
        let solve = ProtobufWriter.message { $0.text(2, "dockerfile.v0") }
        let result = ProtobufWriter.message { $0.message(1) { $0.text(1, "result") } }
        func mutator(_ corpus: [[UInt8]]) -> Mutator { Mutator(corpus, spice: [[8, 2], [0x12, 0xFF]], seed: 3) }
        // An empty message is valid for each parser, so it does not count.
        try await mutator(corpus).feed { bytes, _ in (try? FilePacket(bytes)) != nil && !bytes.isEmpty }
        try await mutator(corpus + [solve]).feed { bytes, _ in (try? SolveRequest(bytes)) != nil && !bytes.isEmpty }
        try await mutator(corpus + [solve]).feed { bytes, _ in
            (try? BridgeSolveRequest(bytes)) != nil && !bytes.isEmpty
        }
        try await mutator(corpus + [result]).feed { bytes, _ in (try? BridgeReturn(bytes)) != nil && !bytes.isEmpty }
    }

    @Test func valuesWithOtherLettersAreEscapedAsClientsExpect() {
        #expect(FileSync.fields("x", ["a b", "c"]) == [HeaderField("x", "a b"), HeaderField("x", "c")])
        #expect(FileSync.fields("x", ["ä b", "c"]).map(\.value) == ["%C3%A4%20b", "c", "1"])
    }

    @Test func patternsOfAnIgnoreListAreClean() throws {
        let list = "# all\n/a/\n\n ! b/../c \nd/*\n"
        #expect(try SessionFiles.patterns(Array(list.utf8)) == ["a", "!c", "d/*"])
    }
}
