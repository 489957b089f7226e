import CZstd
import Engine
import Platform

/// A file in the folder `data` of a restic repository: sealed blobs, a sealed header that lists them, and the length of that header.
///
/// Source: restic's documentation, "Design", section "Pack Format".
struct ResticPack: Equatable {
    /// A blob, as the header of its pack and an index describe it.
    struct Blob: Codable, Equatable {
        /// The SHA-256 of its content.
        let id: String
        /// `data` or `tree`.
        let type: String
        let offset: Int
        let length: Int
        /// Nil unless it is compressed.
        let contentLength: Int?

        enum CodingKeys: String, CodingKey {
            case id, type, offset, length
            case contentLength = "uncompressed_length"
        }
    }

    /// Ordered by their offsets.
    let blobs: [Blob]

    init(_ blobs: [Blob]) { self.blobs = blobs.sorted { $0.offset < $1.offset } }

    /// Reads a pack, and compares the content of each blob with its ID.
    ///
    /// - Throws: `EngineError` if the header says anything that is not true.
    init(verifying bytes: [UInt8], _ cipher: ResticCipher) throws(EngineError) {
        let end = bytes.count - 4 - Self.number(bytes.suffix(4))
        guard end >= 0 else { throw Self.invalid("its header is longer than the pack") }
        blobs = try Self.blobs(inHeader: try cipher.open(bytes[end..<bytes.count - 4]))
        guard blobs.map(\.length).reduce(0, +) == end else { throw Self.invalid("its blobs do not fill the pack") }
        for blob in blobs {
            let stored = try cipher.open(bytes[blob.offset..<blob.offset + blob.length])
            var hasher = Digest.SHA256Hasher()
            if let length = blob.contentLength {
                let found = try Self.decompress(stored, upTo: length) { hasher.update($0) }
                guard found == length else { throw Self.invalid("a blob is shorter than the header says") }
            } else {
                hasher.update(stored)
            }
            guard Digest.hex(hasher.finish()) == blob.id else { throw Self.invalid("a blob does not match its ID") }
        }
    }

    /// Equal for two packs with the same list of blobs.
    var fingerprint: [UInt8] {
        Digest.sha256(
            blobs.map { "\($0.id) \($0.type) \($0.offset) \($0.length) \($0.contentLength ?? -1)\n" }.joined())
    }

    /// Each entry has a type, the stored length, for the types 2 and 3 the length of the content, and the ID.
    static func blobs(inHeader header: [UInt8]) throws(EngineError) -> [Blob] {
        var blobs: [Blob] = []
        var rest = header[...]
        while let type = rest.popFirst() {
            let isCompressed = type >= 2
            let entry = rest.prefix((isCompressed ? 8 : 4) + Digest.length)
            guard type <= 3, entry.count == (isCompressed ? 8 : 4) + Digest.length else {
                throw invalid("its header is corrupt")
            }
            blobs.append(
                Blob(
                    id: Digest.hex(entry.suffix(Digest.length)), type: type.isMultiple(of: 2) ? "data" : "tree",
                    offset: blobs.last.map { $0.offset + $0.length } ?? 0, length: number(entry.prefix(4)),
                    contentLength: isCompressed ? number(entry.dropFirst(4).prefix(4)) : nil))
            rest = rest.dropFirst(entry.count)
        }
        return blobs
    }

    /// Passes the content of zstd frames on in pieces, and returns its length.
    static func decompress(_ packed: [UInt8], upTo limit: Int, _ take: (ArraySlice<UInt8>) -> Void)
        throws(EngineError) -> Int
    {
        guard let context = ZSTD_createDCtx() else { throw EngineError(.runtime, "zstd has no memory") }
        defer { ZSTD_freeDCtx(context) }
        var piece = [UInt8](repeating: 0, count: min(limit + 1, 128 << 10))
        var (read, total) = (0, 0)
        while true {
            let (missing, written) = packed.withUnsafeBytes { source in
                piece.withUnsafeMutableBytes { target in
                    var input = ZSTD_inBuffer(src: source.baseAddress, size: source.count, pos: read)
                    var output = ZSTD_outBuffer(dst: target.baseAddress, size: target.count, pos: 0)
                    let missing = ZSTD_decompressStream(context, &output, &input)
                    read = input.pos
                    return (missing, output.pos)
                }
            }
            total += written
            guard ZSTD_isError(missing) == 0, total <= limit else { throw invalid("it cannot be decompressed") }
            take(piece[..<written])
            guard read == packed.count else { continue }
            if missing == 0 { return total }
            guard written > 0 else { throw invalid("its compressed data ends early") }
        }
    }

    /// Little-endian.
    static func number(_ bytes: ArraySlice<UInt8>) -> Int { bytes.reversed().reduce(0) { $0 << 8 | Int($1) } }

    private static func invalid(_ reason: String) -> EngineError { EngineError(.invalid, reason) }
}
