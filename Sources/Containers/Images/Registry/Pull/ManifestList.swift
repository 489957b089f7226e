import Platform

/// The manifests of one image for several platforms (OCI image index, Docker manifest list).
struct ManifestList: Sendable {
    private static let countLimit = 10_000
    /// The nested lists that are fetched for one image, at any depth.
    private static let nestedLimit = 32

    private struct Document: Decodable {
        var mediaType: String?
        var manifests: [ContentDescriptor]?
        var schemaVersion: Int?
    }

    private(set) var manifests: [ContentDescriptor]
    /// The nested lists that lead to a manifest, outermost first, by the digest of that manifest.
    private(set) var nestedLists: [ContentDigest: [FetchedManifest]] = [:]

    /// Nil for what is no list: an image's manifest.
    ///
    /// - Throws: `ImageError` for a list that cannot be read, and for the first version of Docker's manifests.
    init?(_ fetched: FetchedManifest, name: String) throws(ImageError) {
        let document: Document
        do {
            document = try JSON.decodeLeniently(Document.self, from: fetched.bytes)
        } catch {
            throw ImageError(.corrupt, "the manifest of \(name) cannot be read", cause: error)
        }
        guard document.schemaVersion != 1 else {
            throw ImageError(
                .unsupported,
                "\(name) has a manifest of version 1, which Docker no longer supports either. Push it again with a newer client"
            )
        }
        let isList = [MediaType.index, MediaType.dockerManifestList].contains(document.mediaType)
        guard let manifests = document.manifests ?? (isList ? [] : nil) else { return nil }
        guard manifests.count <= Self.countLimit else {
            throw ImageError(.tooLarge, "\(name) has more than \(Self.countLimit) variants")
        }
        self.manifests = manifests
    }

    /// Replaces nested lists by their manifests (OCI image spec, image-index.md). A list that the source does not have is left out:
    /// a node or a mirror may have only the platform that it has pulled.
    ///
    /// - Parameter platforms: lists that name another platform are not fetched.
    func flattened(
        for platforms: [ImagePlatform], name: ImageReference,
        fetch: (ImageReference) async throws -> FetchedManifest
    ) async throws -> ManifestList {
        let accepted: [ImagePlatform] = platforms.flatMap(\.accepted)
        let isWanted = { (entry: ContentDescriptor) -> Bool in
            entry.isList && !entry.isAttestation && entry.platform.map { accepted.contains($0.normalized) } ?? true
        }
        var result = self
        var count = 0
        while let place = result.manifests.firstIndex(where: isWanted) {
            count += 1
            guard count <= Self.nestedLimit, result.manifests.count <= Self.countLimit else {
                throw ImageError(
                    .tooLarge,
                    "\(name) has more than \(Self.nestedLimit) nested indexes or \(Self.countLimit) variants")
            }
            let entry = result.manifests.remove(at: place)
            let fetched: FetchedManifest
            do {
                fetched = try await fetch(name.with(digest: entry.digest))
            } catch let error as ImageError where error.code == .notFound {
                continue
            }
            guard entry.digest.names(fetched.bytes), let list = try ManifestList(fetched, name: name.description) else {
                throw ImageError(.corrupt, "the nested index \(entry.digest) of \(name) is corrupt")
            }
            var children: [ContentDescriptor] = list.manifests
            let path: [FetchedManifest] = (result.nestedLists[entry.digest] ?? []) + [fetched]
            for number in children.indices {
                children[number].platform = children[number].platform ?? entry.platform
                result.nestedLists[children[number].digest] = path
            }
            result.manifests.insert(contentsOf: children, at: place)
        }
        return result
    }

    /// The best match for a platform; nil if there is none. As for Docker, a manifest that names no platform is for any: its configuration
    /// says which.
    func manifest(for platform: ContentDescriptor.Platform) -> ContentDescriptor? {
        for accepted in platform.accepted {
            if let fitting = manifests.first(where: { $0.platform?.normalized == accepted }) { return fitting }
        }
        return manifests.first { $0.platform == nil && !$0.isAttestation }
    }

    /// The platforms in it, for messages; without the notes that builders add as `unknown`.
    var platforms: [String] { manifests.compactMap(\.platform).filter { $0.os != "unknown" }.map(\.description) }
}
