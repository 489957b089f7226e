import CLinux
import Glibc
import Platform

/// Blobs named by their digest: `blobs/<algorithm>/<hex>`, complete and durable as soon as they have their name.
///
/// What no image names is collected, unless it came in within `ImageStore.receiving`. Calls block: run them on a thread of their own.
public struct ContentStore: Sendable {
    let directory: String
    /// Directory of incomplete blobs.
    let incoming: String
    let leases: ContentLeases

    init(directory: String, leases: ContentLeases) throws {
        self.directory = directory
        self.leases = leases
        incoming = directory + "/incoming"
        try Files.createDurableDirectories(directory + "/blobs/sha256")
        try Files.createDirectories(incoming)
        // What a crash left half-written has no name yet.
        try Files.empty(incoming)
    }

    /// The file of a blob.
    public func path(_ digest: ContentDigest) -> String {
        "\(directory)/blobs/\(digest.algorithm.rawValue)/\(digest.hex)"
    }

    /// Whether the blob is here.
    public func contains(_ digest: ContentDigest) -> Bool {
        leases.keep(.blob(digest)) { access(path(digest), F_OK) == 0 }
    }

    /// Whether the blob is here. It stays for so long then: who sends an image asks for its parts first, and names them later.
    public func reserve(_ digest: ContentDigest, for duration: Duration) -> Bool {
        leases.reserve(.blob(digest), for: duration) { access(path(digest), F_OK) == 0 }
    }

    /// A blob's bytes.
    ///
    /// - Throws: `ImageError.notFound` where it is missing, `SystemError` with EFBIG where it is larger than `limit`.
    public func read(_ digest: ContentDigest, limit: Int) throws -> [UInt8] {
        guard contains(digest) else { throw ImageError(.notFound, "no blob \(digest)") }
        return try Files.read(path(digest), limit: limit)
    }

    /// The size of a blob in bytes.
    public func size(_ digest: ContentDigest) throws -> Int64 {
        guard contains(digest) else { throw ImageError(.notFound, "no blob \(digest)") }
        return Int64(try Files.size(path(digest)))
    }

    /// Starts a blob of unknown digest. A blob that is `limit` bytes long is still accepted.
    ///
    /// - Parameter subject: what it is, for messages: "layer 3 of nginx".
    public func makeWriter(limit: Int64, subject: String) throws -> BlobWriter {
        try BlobWriter(path: "\(incoming)/\(Identifier.random())", limit: limit, subject: subject)
    }

    /// Whether the blob is there and what its digest says. Reads all of it.
    func isWhole(_ digest: ContentDigest) -> Bool {
        contains(digest) && (try? ContentDigest(ofFile: path(digest), by: digest.algorithm)) == digest
    }

    /// Gives a finished blob its name; takes the place of a damaged one. It is durable when this returns.
    public func commit(_ blob: FinishedBlob) throws {
        if isWhole(blob.digest) { return }
        let folder = Files.parent(of: path(blob.digest))
        if !Files.isDirectory(folder) { try Files.createDurableDirectories(folder) }
        let descriptor = try Files.open(blob.path, O_RDONLY)
        try checked(fsync(descriptor.rawValue), "fsync", blob.path)
        // One that was committed before under this name has no other any more.
        _ = try leases.keep(.blob(blob.digest)) {
            try Files.rename(blob.path, to: path(blob.digest))
            return true
        }
        try Files.syncDirectory(folder)
    }

    /// Stores bytes; answers their digest.
    public func write(_ bytes: [UInt8], as algorithm: ContentDigest.Algorithm = .sha256) throws -> ContentDigest {
        let writer = try makeWriter(limit: Int64(bytes.count), subject: "a blob of \(bytes.count) bytes")
        try bytes.withUnsafeBytes { try writer.write($0) }
        let blob = try writer.finish(as: algorithm)
        try commit(blob)
        return blob.digest
    }

    /// The digests of all blobs.
    func list() throws -> [ContentDigest] {
        try ContentDigest.Algorithm.allCases.map { "\(directory)/blobs/\($0.rawValue)" }.filter(Files.isDirectory)
            .flatMap { try Files.list($0) }.compactMap { ContentDigest(hex: $0) }
    }

    /// Removes a blob, unless somebody needs it.
    func remove(_ digest: ContentDigest) throws {
        try leases.unlessKept(.blob(digest)) { try Files.unlink(path(digest)) }
    }
}
