/// Where registrations go: to the leader, or from a worker to a manager.
public protocol CatalogWriter: Sendable {
    /// Makes the changes; each that needs another comes behind it. Returns once this node's catalog shows them.
    ///
    /// - Throws: `HTTPError` that says which change is refused, and why.
    func write(_ changes: [CatalogChange]) async throws
}
