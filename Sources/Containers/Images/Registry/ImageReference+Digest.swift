extension ImageReference {
    /// The same repository, and a document in it by its digest alone.
    public func with(digest: ContentDigest) -> ImageReference {
        ImageReference(domain: domain, path: path, tag: nil, digest: digest)
    }

    /// The same repository and another tag.
    func with(tag: String) -> ImageReference { ImageReference(domain: domain, path: path, tag: tag, digest: nil) }

    /// The name by which a registry finds the manifest.
    var manifestName: String { digest?.description ?? tag ?? "latest" }
}
