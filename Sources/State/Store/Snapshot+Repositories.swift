public import Model

extension Snapshot {
    /// The manifest that a tag means in the cluster's registry.
    public func manifest(tagged tag: String, in repository: String) -> RepositoryManifest? {
        indexed(RepositoryManifest.self, by: RepositoryIndexes.tag, "\(repository):\(tag)").first
    }
}
