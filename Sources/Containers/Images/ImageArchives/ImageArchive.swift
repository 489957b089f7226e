import Glibc
import Platform

/// The images in a tar archive: what `docker save` writes, in its old layout (one directory a layer) and its present one, and OCI
/// layouts as `skopeo`, `buildah` and `buildx` write them.
struct ImageArchive {
    struct Limits: Sendable {
        /// Bytes of the whole archive, uncompressed.
        var bytes: Int64 = 64 << 30
        var members = 10_000
        /// Bytes of each JSON document.
        var documentBytes = 4 << 20
        var images = 1_000

        init() {}
    }

    /// One image that was found. All its blobs are in the content store.
    struct Found: Sendable {
        var parts: ImageStore.Parts
        var names: [ImageReference]
    }

    let content: ContentStore
    let limits: Limits
    /// By their paths in the archive.
    private var files: [String: FinishedBlob] = [:]
    private var links: [String: String] = [:]

    /// Reads an archive to its end and puts what its images need into the content store. Blocks.
    static func read(
        _ reader: inout ArchiveReader, into content: ContentStore, limits: Limits
    ) throws -> [Found] {
        var archive = ImageArchive(content: content, limits: limits)
        try archive.stage(&reader)
        // Both may be there. Only the former names all tags.
        if archive.file("manifest.json") != nil { return try archive.dockerImages() }
        if archive.file("index.json") != nil { return try archive.layoutImages() }
        throw ImageError(
            .invalid,
            "the archive has neither manifest.json nor index.json. Use one written by 'docker save', or an OCI archive")
    }

    private init(content: ContentStore, limits: Limits) {
        self.content = content
        self.limits = limits
    }

    // MARK: Members

    private mutating func stage(_ reader: inout ArchiveReader) throws {
        var remaining = limits.bytes
        var members = 0
        while let entry = try reader.next() {
            members += 1
            guard members <= limits.members else {
                throw ImageError(.tooLarge, "the image archive holds more than \(limits.members) members")
            }
            let name = try Self.name(entry.path)
            switch entry.kind {
            case .file:
                let writer = try content.makeWriter(limit: remaining, subject: "the image archive")
                while try reader.withNextBlock({ bytes, _ in try writer.write(bytes) }) != nil {}
                let blob = try writer.finish()
                remaining -= blob.byteCount
                files[name] = blob
            case .symbolicLink:
                // Old archives say a repeated layer as ../<layer>/layer.tar.
                links[name] = Self.resolve(String(decoding: entry.linkTarget, as: UTF8.self), besides: name)
            case .hardLink: links[name] = try Self.name(entry.linkTarget)
            default: continue
            }
        }
    }

    private static func name(_ path: [UInt8]) throws -> String {
        try ArchivePath(path).components.map(text).joined(separator: "/")
    }

    private static func resolve(_ target: String, besides name: String) -> String {
        var components = name.split(byte: "/").dropLast()
        for part in target.split(byte: "/") {
            if part == ".." { _ = components.popLast() } else if part != "." { components.append(part) }
        }
        return components.joined(separator: "/")
    }

    private func file(_ name: String) -> FinishedBlob? {
        let name = name.hasPrefix("./") ? String(name.dropFirst(2)) : name
        return files[name] ?? links[name].flatMap { files[$0] }
    }

    /// Reads a JSON document of the archive.
    func document<T: Decodable>(_ name: String, as type: T.Type) throws -> T {
        let bytes = try bytes(name)
        do {
            return try JSON.decodeLeniently(type, from: bytes)
        } catch {
            throw ImageError(.invalid, "the archive's \(name.prefix(100)) cannot be read", cause: error)
        }
    }

    func bytes(_ name: String) throws -> [UInt8] {
        guard let blob = file(name) else { throw ImageError(.invalid, "the archive lacks \(name.prefix(100))") }
        guard blob.byteCount <= Int64(limits.documentBytes) else {
            throw ImageError(
                .tooLarge, "the archive's \(name.prefix(100)) is larger than \(limits.documentBytes) bytes")
        }
        // A blob that was committed has moved to its name in the store.
        let path = access(blob.path, F_OK) == 0 ? blob.path : content.path(blob.digest)
        return try Files.read(path, limit: limits.documentBytes)
    }

    func contains(_ name: String) -> Bool { file(name) != nil }

    /// Puts a member into the content store, under the digest that is expected of it, if any.
    func keep(_ name: String, as expected: ContentDigest? = nil) throws -> ContentDigest {
        guard let blob = file(name) else { throw ImageError(.invalid, "the archive lacks \(name.prefix(100))") }
        if let expected, expected != blob.digest {
            throw ImageError(
                .corrupt, "the archive's \(name.prefix(100)) has the digest \(blob.digest), not \(expected)")
        }
        try content.commit(blob)
        return blob.digest
    }

    /// Puts a layer into the content store, uncompressed if no registry takes it as it is.
    func keepLayer(_ name: String) throws -> ContentDigest {
        let digest = try keep(name)
        let path = content.path(digest)
        guard case .other = try LayerCompression(of: path) else { return digest }
        let subject = "the archive's \(name.prefix(100))"
        let stream = try LayerStream(path: path, subject: subject, limit: limits.bytes)
        let writer = try content.makeWriter(limit: limits.bytes, subject: subject)
        while let bytes = try stream.nextBytes() { try writer.write(bytes) }
        let blob = try writer.finish()
        try content.commit(blob)
        return blob.digest
    }
}
