public import DockerAPI
import Glibc
import Platform

/// Brings a manifest with all that it names to this node, for every platform, and unpacks nothing. What is here already is not fetched.
public struct ContentCopy: Sendable {
    /// Finds a source for content that is missing here.
    ///
    /// - Parameters:
    ///   - content: a manifest or a blob.
    ///   - manifest: the one that names the blob, or the manifest itself.
    public typealias Finder =
        @Sendable (_ content: ContentDigest, _ manifest: ContentDigest) async throws ->
        any ImageSource

    private enum Limits {
        /// Manifests of one list, and of the lists in it.
        static let manifests = 2_000
    }

    let store: ImageStore
    let downloads: SharedDownloads
    let name: ImageReference
    let find: Finder

    /// - Parameter name: for messages, and to ask the sources with.
    public init(
        _ name: ImageReference, into store: ImageStore, sharing downloads: SharedDownloads,
        finding find: @escaping Finder
    ) {
        self.name = name
        self.store = store
        self.downloads = downloads
        self.find = find
    }

    /// Returns once all content is here, which stays from then on.
    @discardableResult
    public func hold(_ digest: ContentDigest) async throws -> HeldManifest {
        try await store.receiving {
            var held = HeldManifest(digest: digest, heldAt: store.time.wall)
            var (waiting, known, blobs) = ([digest], Set([digest]), Set<ContentDigest>())
            while let next = waiting.popLast() {
                let summary = try await manifest(next)
                held.size += summary.size
                if next == digest { held.image = summary.image.flatMap { ContentDigest($0) } }
                try await withThrowingTaskGroup(of: Void.self) { group in
                    for part in summary.blobs {
                        guard let blob = ContentDigest(part.digest), blobs.insert(blob).inserted else { continue }
                        held.size += part.size
                        group.addTask { try await self.blob(blob, size: part.size, of: next) }
                    }
                    try await group.waitForAll()
                }
                for child in summary.manifests.compactMap({ ContentDigest($0) }) where known.insert(child).inserted {
                    waiting.append(child)
                }
                guard known.count <= Limits.manifests else {
                    throw ImageError(.tooLarge, "\(name) names more than \(Limits.manifests) manifests")
                }
            }
            held.manifests = known.subtracting([digest]).sorted()
            held.blobs = blobs.sorted()
            try await store.hold(held)
            return held
        }
    }

    /// Summary of a manifest, which is here afterwards.
    public func manifest(_ digest: ContentDigest) async throws -> ManifestSummary {
        try ManifestSummary(try await bytes(ofManifest: digest))
    }

    /// The bytes of a manifest; they are here afterwards.
    public func bytes(ofManifest digest: ContentDigest) async throws -> [UInt8] {
        let content = store.content
        let own = try await runOnThread(named: "manifest") { () -> [UInt8]? in
            guard content.contains(digest) else { return nil }
            let bytes = try content.read(digest, limit: StoredManifest.byteLimit)
            // A damaged one is fetched again.
            return digest.names(bytes) ? bytes : nil
        }
        if let own { return own }
        let found = try await find(digest, digest).manifest(name.with(digest: digest))
        guard digest.names(found.bytes) else { throw ImageError(.corrupt, "the manifest \(digest) arrived corrupted") }
        _ = try await runOnThread(named: "manifest") { try content.write(found.bytes, as: digest.algorithm) }
        return found.bytes
    }

    /// Returns once a blob is here.
    public func blob(_ digest: ContentDigest, size: Int64, of manifest: ContentDigest) async throws {
        let content = store.content
        let own = try await runOnThread(named: "blob") { () -> Int64? in
            guard content.contains(digest) else { return nil }
            let own = try content.size(digest)
            // One that was cut short is fetched again.
            return own == size || content.isWhole(digest) ? own : nil
        }
        if let own {
            // Other nodes fetch as many bytes as the manifest says.
            guard own == size else {
                throw ImageError(.invalid, "blob \(digest) has \(own) bytes, not \(size) as the manifest says")
            }
            return
        }
        let descriptor = ContentDescriptor(mediaType: nil, digest: digest, size: size)
        let source = try await find(digest, manifest)
        let download = BlobDownload(
            blob: descriptor, subject: "blob \(digest) of \(name)", source: source, content: content, time: store.time)
        try await downloads.get(digest, report: { _ in }, by: { try await download.run($0) })
    }
}

/// Content in a folder of this node, as a source. The store's own images are unpacked from there.
public struct HeldContent: ImageSource {
    /// Nil for content that is missing.
    private let path: @Sendable (ContentDigest) -> String?

    public init(of store: ImageStore) {
        path = { [content = store.content] in content.contains($0) ? content.path($0) : nil }
    }

    /// - Parameter folder: has each blob under the hexadecimal digits of its digest.
    public init(folder: String) { path = { ["\(folder)/\($0.hex)"].first(where: Files.exists) } }

    /// See `ImageSource`. Finds manifests by their digest alone.
    public func manifest(_ reference: ImageReference) async throws -> FetchedManifest {
        guard let digest = reference.digest else { throw ImageError(.notFound, "\(reference) has no digest") }
        let file = try file(digest)
        let bytes = try await runOnThread(named: "manifest") { try Files.read(file, limit: StoredManifest.byteLimit) }
        return FetchedManifest(bytes: bytes, mediaType: nil)
    }

    /// See `ImageSource`.
    public func blob(
        _ digest: ContentDigest, size: Int64, from offset: Int64,
        into sink: @escaping @Sendable (UnsafeRawBufferPointer) throws -> Void
    ) async throws {
        let path = try file(digest)
        try await runOnThread(named: "blob") {
            let file = try Files.open(path, O_RDONLY)
            try checked(lseek(file.rawValue, off_t(offset), SEEK_SET), "lseek")
            while case let bytes = try Files.read(file.rawValue, upTo: 1 << 20), !bytes.isEmpty {
                try bytes.withUnsafeBytes(sink)
            }
        }
    }

    private func file(_ digest: ContentDigest) throws(ImageError) -> String {
        guard let path = path(digest) else { throw ImageError(.notFound, "no blob \(digest)") }
        return path
    }
}
