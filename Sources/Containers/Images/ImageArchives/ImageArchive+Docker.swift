import Platform

/// An entry of `manifest.json` (moby, image spec v1.2, "Combined Image JSON + Filesystem Changeset Format").
struct DockerArchiveManifest: Codable {
    var config: String
    var repositoryTags: [String]?
    var layers: [String]?

    enum CodingKeys: String, CodingKey {
        case config = "Config"
        case repositoryTags = "RepoTags"
        case layers = "Layers"
    }
}

extension ImageArchive {
    func dockerImages() throws -> [Found] {
        let manifests = try document("manifest.json", as: [DockerArchiveManifest].self)
        guard !manifests.isEmpty, manifests.count <= limits.images else {
            throw ImageError(.invalid, "the archive's manifest.json names \(manifests.count) images")
        }
        // Present versions of Docker write the manifests as well: the image keeps its own.
        let stored = contains("index.json") ? ((try? storedManifests()) ?? []) : []
        return try manifests.map { manifest in
            let names = try (manifest.repositoryTags ?? []).map { try ImageReference($0).withDefaultTag }
            let id = try keep(manifest.config, as: Self.claimedDigest(manifest.config))
            let layers = try (manifest.layers ?? []).map(keepLayer)
            var parts = ImageStore.Parts(configuration: id, layers: layers)
            if let own = stored.first(where: { $0.config.digest == id && $0.layers.map(\.digest) == layers }) {
                parts.manifest = try keep(Self.blob(own.digest), as: own.digest)
            }
            return Found(parts: parts, names: names)
        }
    }

    /// The digest that a configuration's name in the archive says: `<hex>.json` or `blobs/sha256/<hex>`.
    private static func claimedDigest(_ name: String) -> ContentDigest? {
        let last = name.split(byte: "/").last.map(String.init) ?? name
        return ContentDigest(hex: last.hasSuffix(".json") ? String(last.dropLast(5)) : last)
    }
}
