import Platform

/// The manifest of an image: it names the configuration and the layers as they are sent.
///
/// Source: OCI image spec, manifest.md; distribution, Docker image manifest version 2, schema 2.
public struct StoredManifest: Sendable {
    /// Bytes of a manifest, as registries limit them.
    public static let byteLimit = 4 << 20

    private struct Document: Codable {
        var schemaVersion = 2
        var mediaType: String?
        var config: ContentDescriptor
        var layers: [ContentDescriptor]?
    }

    /// The very bytes that have the digest.
    public let bytes: [UInt8]
    public let mediaType: String
    public let digest: ContentDigest
    public let config: ContentDescriptor
    /// The lowest first.
    public let layers: [ContentDescriptor]

    /// Reads an OCI image manifest or a Docker manifest of schema 2.
    ///
    /// - Throws: `ImageError.invalid` for anything else, also for a list of manifests.
    public init(_ bytes: [UInt8]) throws(ImageError) {
        self.bytes = bytes
        digest = ContentDigest(of: bytes)
        guard bytes.count <= Self.byteLimit else {
            throw ImageError(.tooLarge, "manifest \(digest) is larger than \(Self.byteLimit) bytes")
        }
        do {
            let document = try JSON.decodeLeniently(Document.self, from: bytes)
            mediaType = document.mediaType ?? MediaType.manifest
            config = document.config
            layers = document.layers ?? []
        } catch {
            throw ImageError(.invalid, "\(digest) is not an image manifest", cause: error)
        }
        guard [MediaType.manifest, MediaType.dockerManifest].contains(mediaType),
            (layers + [config]).allSatisfy({ $0.size >= 0 })
        else { throw ImageError(.invalid, "\(digest) is not an image manifest, but \(mediaType.prefix(100))") }
    }

    /// Makes the manifest of an image that came without one: always the same bytes for the same blobs.
    init(config: ContentDescriptor, layers: [ContentDescriptor]) throws {
        let document = Document(mediaType: MediaType.manifest, config: config, layers: layers)
        try self.init(try JSON.encode(document))
    }
}
