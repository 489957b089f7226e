import Engine
import Platform

/// A file in the folder `index` of a restic repository. It says which packs have which blobs, and `restic prune` believes it.
///
/// Source: restic's documentation, "Design", sections "Unpacked Data Format" and "Indexing".
struct ResticIndex: Decodable {
    /// The description of one pack.
    struct Entry: Decodable {
        let id: String
        let blobs: [ResticPack.Blob]
    }

    /// restic begins another index at 150,000 blobs, which take about 20 MB.
    private static let textBytes = 64 << 20
    private static let compressed: UInt8 = 2
    private static let plainBytes = Set(#"abcdefghijklmnopqrstuvwxyz0123456789_{}[]":, "#.utf8).union([10])

    let packs: [Entry]

    /// - Parameter content: the decrypted file.
    /// - Throws: `EngineError` also for JSON that restic could read in another way.
    init(content: [UInt8]) throws {
        var text = content
        if content.first == Self.compressed {
            text = []
            _ = try ResticPack.decompress(Array(content.dropFirst()), upTo: Self.textBytes) { text += $0 }
        }
        self = try JSON.decode(Self.self, from: text)
        // Go's decoder ignores the case of a key, and takes the last of two equal keys. So each key must stand once, in plain letters.
        let blobs = packs.flatMap(\.blobs)
        let expected = [
            "packs": 1, "blobs": packs.count, "id": packs.count + blobs.count, "type": blobs.count,
            "offset": blobs.count, "length": blobs.count, "supersedes": 0,
            "uncompressed_length": blobs.count { $0.contentLength != nil },
        ]
        var found = expected.mapValues { _ in 0 }
        for word in text.lazy.split(separator: UInt8(ascii: "\"")) where word.count < 20 {
            found[String(decoding: word, as: UTF8.self)]? += 1
        }
        guard found == expected, text.allSatisfy(Self.plainBytes.contains) else {
            throw EngineError(.invalid, "it is not written as restic writes an index")
        }
    }
}
