/// How one document names another: by digest, size and media type (OCI image spec, descriptor.md).
public struct ContentDescriptor: Codable, Sendable, Hashable {
    /// The platform of an image in a list of several (OCI image spec, image-index.md).
    public struct Platform: Codable, Sendable, Hashable {
        public var architecture: String
        public var os: String
        public var variant: String?

        public init(architecture: String, os: String, variant: String? = nil) {
            self.architecture = architecture
            self.os = os
            self.variant = variant
        }
    }

    public var mediaType: String?
    public var digest: ContentDigest
    /// Bytes.
    public var size: Int64
    public var platform: Platform?
    public var annotations: [String: String]?

    /// Whether it names a list of manifests.
    var isList: Bool { mediaType == MediaType.index || mediaType == MediaType.dockerManifestList }

    public init(mediaType: String?, digest: ContentDigest, size: Int64) {
        self.mediaType = mediaType
        self.digest = digest
        self.size = size
    }
}

/// The media types of image documents, as OCI and Docker call them.
public enum MediaType {
    public static let manifest = "application/vnd.oci.image.manifest.v1+json"
    public static let index = "application/vnd.oci.image.index.v1+json"
    public static let configuration = "application/vnd.oci.image.config.v1+json"
    /// Media types of image configurations, as OCI and Docker call them.
    static let configurations = [configuration, "application/vnd.docker.container.image.v1+json"]
    public static let layer = "application/vnd.oci.image.layer.v1.tar"
    public static let dockerManifest = "application/vnd.docker.distribution.manifest.v2+json"
    public static let dockerManifestList = "application/vnd.docker.distribution.manifest.list.v2+json"
}
