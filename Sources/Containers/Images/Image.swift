public import Platform

/// An image of this node: its record, its configuration and its names.
public struct Image: Sendable {
    /// The digest of its configuration.
    public let id: ContentDigest
    public let configuration: ImageConfiguration
    /// The digests of its uncompressed layers, lowest first.
    public let layers: [ContentDigest]
    /// Bytes of all files in its layers.
    public let size: Int64
    public let loadedAt: Timestamp
    /// Its names with tags as Docker shows them, sorted.
    public let tags: [String]
    /// The manifests under which registries have it, as Docker shows them (`nginx@sha256:...`), sorted.
    public let repoDigests: [String]
    /// The digest of its manifest, and those of `repoDigests`. A service names the image by one of them.
    public internal(set) var manifests: Set<ContentDigest> = []
    /// The nested indexes that lead from `repoDigests` to its manifest; nil if there are none.
    public internal(set) var nestedLists: [ContentDigest]?
    public internal(set) var provenance = ImageProvenance()

    /// Names of its unpacked layers, each together with all below it, lowest first. Images that share one share its files.
    public var layerIDs: [ContentDigest] { LayerChain(layers).ids }

    /// The platform that it runs on.
    public var platform: ContentDescriptor.Platform {
        .init(architecture: configuration.architecture, os: configuration.os, variant: configuration.variant)
    }
}
