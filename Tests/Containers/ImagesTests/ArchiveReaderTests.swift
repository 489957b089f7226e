import ContainerTestSupport
import Testing

@testable import Images

/// Archives that end in another way than most do.
@Suite struct ArchiveReaderTests {
    /// The names of all members, after their data.
    private static func names(_ bytes: [UInt8]) throws -> [String] {
        var pieces = [bytes]
        var reader = try ArchiveReader(pieces: PieceSource { pieces.popLast() ?? [] }, subject: "the archive")
        var names: [String] = []
        while let entry = try reader.next() {
            while try reader.withNextBlock({ _, _ in }) != nil {}
            names.append(String(decoding: entry.path, as: UTF8.self))
        }
        return names
    }

    /// `docker build -f` of version 20.10 sends such a context if the Dockerfile is elsewhere.
    @Test func theLastMemberNeedsNoPadding() throws {
        var tar = TarBuilder()
        tar.add("a", text: "first")
        tar.add("Dockerfile", text: "FROM web:1")
        #expect(try Self.names(Array(tar.bytes.dropLast(502))) == ["a", "Dockerfile"])
        #expect(try Self.names(Array(tar.bytes.dropLast(100))) == ["a", "Dockerfile"])
        #expect(throws: ImageError.self, "a byte is missing") { try Self.names(Array(tar.bytes.dropLast(503))) }
        #expect(throws: ImageError.self, "half a header") { try Self.names(Array(tar.bytes.dropLast(700))) }
    }
}
