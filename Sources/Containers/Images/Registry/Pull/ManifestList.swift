import Platform

/// The manifests of one image for several platforms (OCI image index, Docker manifest list).
struct ManifestList: Sendable {
    private static let countLimit = 10_000

    private struct Document: Decodable {
        var mediaType: String?
        var manifests: [ContentDescriptor]?
        var schemaVersion: Int?
    }

    let manifests: [ContentDescriptor]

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
