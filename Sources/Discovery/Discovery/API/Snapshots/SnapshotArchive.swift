import HTTP
import Platform

/// The file that `consul snapshot save` writes and checks: a tar archive of `meta.json`, `state.bin` and `SHA256SUMS`, inside gzip.
///
/// The gzip stream has only uncompressed blocks, so an upload never expands in memory.
///
/// Source: Consul, snapshot/archive.go; RFC 1951 and 1952.
enum SnapshotArchive {
    private static let state: String = "state.bin"
    private static let sums: String = "SHA256SUMS"
    private static let corrupt: HTTPError = HTTPError(.badRequest, "the snapshot is corrupt. Use another copy of it")

    /// - Parameter meta: what `consul snapshot inspect` shows, as JSON.
    static func pack(_ content: [UInt8], meta: [UInt8]) throws -> [UInt8] {
        let files = [("meta.json", meta), (state, content)]
        let list = files.map { checksumLine($0, $1) + "\n" }.joined()
        return try MemoryArchive.pack(files + [(sums, Array(list.utf8))], as: .tar, in: .storedGzip)
    }

    /// The content of an archive that `pack` made.
    ///
    /// - Throws: `HTTPError` 400 for anything else, and for a corrupt one.
    static func unpack(_ archive: [UInt8]) throws(HTTPError) -> [UInt8] {
        guard archive.starts(with: [0x1f, 0x8b, 8]) else {
            throw HTTPError(.badRequest, "this is not a snapshot in the format of 'consul snapshot save'")
        }
        guard archive.count > 10 else { throw corrupt }
        // Other programs set flags in the header, or compress the first block.
        guard archive[3] == 0, archive[10] <= 1 else {
            throw HTTPError(
                .badRequest,
                "this snapshot was made by another program. Move keys with 'consul kv export' and 'consul kv import'")
        }
        guard let files = try? files(in: archive), let content = files[state], let list = files[sums] else {
            throw corrupt
        }
        let line = checksumLine(state, content)
        guard String(decoding: list, as: UTF8.self).lines.contains(where: { $0 == line }) else { throw corrupt }
        return content
    }

    private static func files(in archive: [UInt8]) throws -> [String: [UInt8]] {
        let tar = try MemoryArchive.decompress(archive, from: .storedGzip, limit: archive.count)
        // libarchive writes gzip's trailer with the CRC and the size, but does not verify it.
        guard try MemoryArchive.compress(tar, to: .storedGzip).suffix(8) == archive.suffix(8) else { throw corrupt }
        return try MemoryArchive.unpack(tar, as: .tar, in: nil, limit: tar.count)
    }

    private static func checksumLine(_ name: String, _ bytes: [UInt8]) -> String {
        "\(Digest.hex(Digest.sha256(bytes)))  \(name)"
    }
}
