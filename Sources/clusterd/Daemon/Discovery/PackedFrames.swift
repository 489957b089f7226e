import Discovery
import HTTP

/// Compresses the whole catalog, which repeats itself a lot: thousands of nodes that restart together fetch it from one manager.
enum PackedFrames {
    /// How nodes ask for it, and what it is (RFC 8878).
    static let coding = "zstd"
    /// Bytes after decompression.
    private static let limit: Int = 2 << 30

    static func pack(_ bytes: [UInt8]) throws -> [UInt8] { try MemoryArchive.compress(bytes, to: .zstd) }

    /// - Throws: `HTTPError` 502 for what `pack` does not give.
    static func unpack(_ packed: [UInt8]) throws -> [UInt8] {
        do {
            return try MemoryArchive.decompress(packed, from: .zstd, limit: limit)
        } catch {
            throw HTTPError(.badGateway, "the compressed catalog is corrupt: \(error)")
        }
    }
}
