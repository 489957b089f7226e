import Platform

/// The node's record of an image, besides its blobs.
struct ImageRecord: Codable, Sendable {
    /// The digest of its configuration.
    var id: ContentDigest
    /// Digests of its uncompressed layers, lowest first.
    var layers: [ContentDigest]
    /// Digests of its layers as they came.
    var blobs: [ContentDigest]
    /// Bytes of all files in its layers.
    var size: Int64
    var loadedAt: Timestamp
    /// The digest of its manifest. Records of version 1 have none until somebody asks for it.
    var manifest: ContentDigest?
    /// Where it came from, with the manifest there: whole names such as `docker.io/library/nginx@sha256:...`.
    var origins: [String]?
    /// The lists of manifests between those of `origins` and its own manifest. Other nodes need them to pull it from here.
    var nestedLists: [ContentDigest]?
    var provenance: ImageProvenance?

    /// The digest of its manifest, and those by which registries know it.
    var manifests: Set<ContentDigest> {
        let lists = (origins ?? []).compactMap { name in
            name.utf8.lastIndex(of: UInt8(ascii: "@")).flatMap { ContentDigest(String(name[$0...].dropFirst())) }
        }
        return Set((manifest.map { [$0] } ?? []) + lists + (nestedLists ?? []))
    }

    /// All blobs that it needs, and the lists of manifests by which registries know it.
    var content: Set<ContentDigest> { manifests.union(blobs + [id]) }

    /// Whether this is the digest of a manifest of the image, here or where it came from.
    func hasManifest(_ digest: ContentDigest) -> Bool {
        manifest == digest || nestedLists?.contains(digest) == true
            || (origins ?? []).contains { $0.hasSuffix("@\(digest)") }
    }
}
