import DockerAPI

/// The tags and manifests of a registry, which are the same on every node that serves it. It holds no blobs.
protocol RepositoryIndex: Sendable {
    /// By a tag or a digest; nil if the repository has none.
    func manifest(_ reference: String, in repository: String) async throws -> ManifestSummary?

    /// Adds a manifest whose content is on this node. A tag moves to it.
    func put(_ manifest: ManifestSummary, as tag: String?, in repository: String) async throws

    /// Removes a tag, or a manifest by its digest with all its tags. False if there is none.
    func remove(_ reference: String, from repository: String) async throws -> Bool

    /// Sorted; nil if there is no such repository.
    func tags(of repository: String) async throws -> [String]?

    /// Sorted.
    func repositories() async throws -> [String]

    /// Manifests of a repository that are about another one.
    func referrers(of digest: String, in repository: String) async throws -> [ManifestSummary]

    /// A manifest that names a blob, in any repository, with the blob's size.
    func owner(ofBlob digest: String) async throws -> (manifest: ManifestSummary, size: Int64)?
}
