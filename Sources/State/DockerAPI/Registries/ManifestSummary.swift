/// A registry's knowledge of a manifest besides its bytes: an image, a list of images for several platforms, or another
/// artifact (OCI image spec, manifest.md and image-index.md).
public struct ManifestSummary: Codable, Sendable, Hashable {
    /// A configuration or a layer.
    public struct Blob: Codable, Sendable, Hashable {
        /// `sha256:...`
        public var digest: String
        public var size: Int64

        public init(digest: String, size: Int64) {
            self.digest = digest
            self.size = size
        }
    }

    public var digest: String
    public var mediaType: String
    /// Bytes of the manifest itself.
    public var size: Int64
    public var blobs: [Blob]
    /// The digests of the manifests that a list names.
    public var manifests: [String]
    /// The digest of an image's configuration, which is its ID; nil for what is no image.
    public var image: String?
    /// The manifest that this one refers to, as signatures do.
    public var subject: String?
    public var artifactType: String?
    public var annotations: [String: String]?

    public init(digest: String, mediaType: String, size: Int64, blobs: [Blob] = [], manifests: [String] = []) {
        self.digest = digest
        self.mediaType = mediaType
        self.size = size
        self.blobs = blobs
        self.manifests = manifests
    }
}
