/// Somewhere that has manifests and blobs: a registry, another node.
public protocol ImageSource: Sendable {
    /// The document that a reference names: an image's manifest, or a list of manifests for several platforms.
    ///
    /// - Throws: `ImageError`; `notFound` where the source does not have it.
    func manifest(_ reference: ImageReference) async throws -> FetchedManifest

    /// The digest of that document, without downloading it; nil if only `manifest` can tell.
    func digest(of reference: ImageReference) async throws -> ContentDigest?

    /// Writes a blob from `offset` on into `sink`, whose calls block. May be called again after an interruption.
    ///
    /// - Throws: `ImageError`; `interrupted` where it makes sense to go on at once.
    func blob(
        _ digest: ContentDigest, size: Int64, from offset: Int64,
        into sink: @escaping @Sendable (UnsafeRawBufferPointer) throws -> Void) async throws

    /// Is told once that a blob is stored now, or that it is not wanted any more. Does not wait.
    func finish(_ digest: ContentDigest, isStored: Bool)
}

extension ImageSource {
    /// Nil: most sources have no cheaper way than sending the manifest.
    public func digest(of reference: ImageReference) async throws -> ContentDigest? { nil }

    /// Does nothing: most sources need not know.
    public func finish(_ digest: ContentDigest, isStored: Bool) {}
}

/// A manifest, or a list of manifests, as a source sent it.
public struct FetchedManifest: Sendable {
    /// The very bytes that have the digest.
    public let bytes: [UInt8]
    /// The media type that the source gives; nil if it gives none.
    public let mediaType: String?
    public let digest: ContentDigest

    public init(bytes: [UInt8], mediaType: String?) {
        self.bytes = bytes
        self.mediaType = mediaType
        digest = ContentDigest(of: bytes)
    }
}
