import Discovery
import HTTP
import Model
import Platform
import Store

/// What a manager tells a node that keeps a copy of the catalog: frames of `length u32, payload`. The first is a head in JSON, the others
/// are batches: `revision u64`, then changes as `CatalogCoding` has them. Several batches may come in one frame, compressed. The prepared
/// queries, for nodes that ask for them, come right behind the head.
enum CatalogNews {
    enum Limits {
        /// Changes in a batch, where a revision has no more.
        static let batch = 1_000
        /// Bytes of a payload.
        static let frameBytes = 256 << 20
    }

    struct Head: Codable, Sendable, Equatable {
        /// The catalog's revision once all batches are applied.
        var revision: UInt64
        /// Whether the batches are the whole catalog, and not what was changed since the copy's revision.
        var isWhole: Bool
        /// Batches that follow.
        var batches: Int
        /// Rights of callers of the discovery port without a token; nil if they may do everything.
        var anonymous: AccessPolicy?
        /// Whether the first frame with batches has the frames of several in it (`PackedFrames`).
        var isPacked: Bool?
        /// Whether the first frame behind this one has all prepared queries: JSON, as `PreparedQueries` has it. Only for nodes that say
        /// which ones they have, once these are others.
        var hasQueries: Bool?

        var frame: [UInt8] { get throws { CatalogNews.frame(try JSON.encode(self)) } }
    }

    struct Batch: Sendable {
        let revision: UInt64
        let changes: [CatalogChange]

        init(revision: UInt64, changes: [CatalogChange]) {
            self.revision = revision
            self.changes = changes
        }

        init(_ payload: [UInt8]) throws {
            var reader = ByteReader(payload)
            revision = try reader.integer(UInt64.self)
            changes = try CatalogCoding.changes(from: reader.rest)
        }

        var frame: [UInt8] {
            var writer = ByteWriter()
            writer.integer(revision)
            return CatalogNews.frame(writer.bytes + CatalogCoding.encoded(changes))
        }
    }

    static func frame(_ payload: [UInt8]) -> [UInt8] {
        var writer = ByteWriter(reserving: payload.count + 4)
        writer.data(payload)
        return writer.bytes
    }
}

/// Cuts bytes that come in pieces into frames.
struct FrameReader {
    let limit: Int
    private var bytes: [UInt8] = []

    init(limit: Int) { self.limit = limit }

    /// The payloads that are whole with this piece.
    ///
    /// - Throws: `HTTPError` 502 for a frame beyond the limit.
    mutating func take(_ piece: [UInt8]) throws -> [[UInt8]] {
        bytes += piece
        var payloads: [[UInt8]] = []
        var start = 0
        while bytes.count - start >= 4 {
            var reader = ByteReader(bytes[start...])
            let length = Int(try reader.integer(UInt32.self))
            guard length <= limit else {
                throw HTTPError(.badGateway, "the manager's response has a frame of \(length) bytes")
            }
            guard bytes.count - start - 4 >= length else { break }
            payloads.append(Array(bytes[start + 4..<start + 4 + length]))
            start += 4 + length
        }
        bytes.removeFirst(start)
        return payloads
    }
}
