import Platform

/// A list of manifests: `index.json`, or an image for several platforms (OCI image spec, image-index.md).
struct ImageLayoutIndex: Codable {
    var schemaVersion = 2
    var mediaType: String?
    var manifests: [ContentDescriptor]
}

/// An OCI layout: `index.json` names manifests, which lie in `blobs/sha256/` like all else (OCI image spec, image-layout.md).
extension ImageArchive {
    /// Lists in each other.
    private static let depthLimit = 4
    /// The whole name of an image, as containerd writes it.
    static let nameAnnotation = "io.containerd.image.name"
    /// Its tag, or its whole name.
    static let referenceAnnotation = "org.opencontainers.image.ref.name"

    static func blob(_ digest: ContentDigest) -> String { "blobs/\(digest.algorithm.rawValue)/\(digest.hex)" }

    func layoutImages() throws -> [Found] {
        let index = try document("index.json", as: ImageLayoutIndex.self)
        guard !index.manifests.isEmpty, index.manifests.count <= limits.images else {
            throw ImageError(.invalid, "the archive's index.json names \(index.manifests.count) images")
        }
        // One that has several names is listed several times.
        var found: [Found] = []
        for descriptor in index.manifests where !descriptor.isAttestation {
            let names = Self.name(of: descriptor).map { [$0] } ?? []
            let manifest = try manifest(descriptor, depth: 0)
            if let known = found.firstIndex(where: { $0.parts.manifest == manifest.digest }) {
                found[known].names += names
                continue
            }
            _ = try keep(Self.blob(manifest.digest), as: manifest.digest)
            _ = try keep(Self.blob(manifest.config.digest), as: manifest.config.digest)
            let layers = try manifest.layers.map { try keep(Self.blob($0.digest), as: $0.digest) }
            let parts = ImageStore.Parts(
                configuration: manifest.config.digest, layers: layers, manifest: manifest.digest)
            found.append(Found(parts: parts, names: names))
        }
        guard !found.isEmpty else { throw ImageError(.invalid, "the archive's index.json names no image") }
        return found
    }

    /// All manifests that can be read.
    func storedManifests() throws -> [StoredManifest] {
        try document("index.json", as: ImageLayoutIndex.self).manifests.prefix(limits.images)
            .compactMap { try? manifest($0, depth: 0) }
    }

    /// The manifest that a descriptor means; of several platforms this machine's.
    private func manifest(_ descriptor: ContentDescriptor, depth: Int) throws -> StoredManifest {
        guard depth < Self.depthLimit else {
            throw ImageError(.invalid, "the archive has too many nested indexes")
        }
        let name = Self.blob(descriptor.digest)
        guard descriptor.isList else {
            let manifest = try StoredManifest(try bytes(name))
            guard manifest.digest == descriptor.digest else {
                throw ImageError(.corrupt, "the archive's \(name) has the digest \(manifest.digest)")
            }
            return manifest
        }
        let choices = try document(name, as: ImageLayoutIndex.self).manifests.filter { !$0.isAttestation }
        // An archive may have been made with one platform only.
        let present = choices.filter { contains(Self.blob($0.digest)) }
        let fitting = present.first {
            $0.platform.map { $0.os == "linux" && $0.architecture == Architecture.current } ?? true
        }
        guard let chosen = fitting ?? (present.count == 1 ? present.first : nil) else {
            let platforms = choices.compactMap(\.platform).map { "\($0.os)/\($0.architecture)" }.joined(separator: ", ")
            throw ImageError(
                .notFound,
                "the archive has no image for linux/\(Architecture.current), only for \(platforms.prefix(200))")
        }
        return try manifest(chosen, depth: depth + 1)
    }

    private static func name(of descriptor: ContentDescriptor) -> ImageReference? {
        if let name = descriptor.annotations?[nameAnnotation], let reference = try? ImageReference(name) {
            return reference.withDefaultTag
        }
        // A single word is a tag without a repository.
        guard let name = descriptor.annotations?[referenceAnnotation],
            name.contains(byte: ":") || name.contains(byte: "/")
        else {
            return nil
        }
        return (try? ImageReference(name))?.withDefaultTag
    }
}

extension ContentDescriptor {
    /// Whether this is an attestation, which `buildx` adds beside images.
    var isAttestation: Bool {
        platform?.os == "unknown" || annotations?["vnd.docker.reference.type"] == "attestation-manifest"
    }
}
