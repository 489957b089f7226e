import Discovery
import Model
import Platform
import Store

/// A worker's last copy of the catalog on its disk, for a start without a manager. All calls block.
struct CatalogFile: Sendable {
    /// The catalog, with the access rules that applied to it.
    struct Content: Sendable {
        let catalog: Catalog
        let standing: CatalogCopy.Standing
        let savedAt: Timestamp
    }

    private struct Head: Codable {
        let revision: UInt64
        let anonymous: AccessPolicy?
        let savedAt: Timestamp
    }

    private static let format: UInt32 = 1
    /// The limit on the compressed file.
    private static let bytes = 64 << 20

    let dataDirectory: String
    let nodeID: String

    private var folder: String { dataDirectory + "/catalog" }
    var path: String { "\(folder)/\(nodeID)" }

    /// Replaces the file durably.
    func save(_ content: Content) throws {
        let catalog = content.catalog
        let head = Head(revision: catalog.revision, anonymous: content.standing.anonymous, savedAt: content.savedAt)
        var plain = ByteWriter()
        plain.data(try JSON.encode(head))
        plain.data(catalog.queries.encoded)
        plain.raw(CatalogCoding.encoded(catalog.allChanges))
        let packed = try PackedFrames.pack(plain.bytes)
        var file = ByteWriter()
        file.integer(Self.format)
        file.integer(CRC32C.checksum(packed))
        file.raw(packed)
        guard file.bytes.count <= Self.bytes else {
            throw ConfigurationError("the compressed catalog has more than \(Self.bytes) bytes")
        }
        try Files.createDurableDirectories(folder, mode: 0o700)
        // A crash leaves a temporary file.
        for name in try Files.list(folder) where name != nodeID { try Files.unlink("\(folder)/\(name)") }
        try Files.replace(path, with: file.bytes, mode: 0o600)
    }

    /// Returns nil if there is no file, and throws if it is damaged.
    func load() throws -> Content? {
        guard Files.exists(path) else { return nil }
        var file = ByteReader(try Files.read(path, limit: Self.bytes))
        let format = try file.integer(UInt32.self)
        let checksum = try file.integer(UInt32.self)
        guard format == Self.format, checksum == CRC32C.checksum(file.rest) else {
            throw ConfigurationError("\(path) is corrupt, or is from a later version")
        }
        var plain = ByteReader(try PackedFrames.unpack(Array(file.rest)))
        let head = try JSON.decode(Head.self, from: Array(try plain.data()))
        let queries = try PreparedQueries(decoding: Array(try plain.data()))
        var catalog = Catalog()
        catalog.apply(try CatalogCoding.changes(from: plain.rest), at: head.revision)
        catalog.replace(queries: queries, at: head.revision)
        return Content(catalog: catalog, standing: .init(anonymous: head.anonymous), savedAt: head.savedAt)
    }

    /// Removes the file durably.
    func remove() throws {
        guard Files.exists(folder) else { return }
        try Files.remove(folder)
        try Files.syncDirectory(dataDirectory)
    }
}
