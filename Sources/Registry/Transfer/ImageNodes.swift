import HTTP

/// The nodes of a cluster, for reading their images by the OCI distribution API.
protocol ImageNodes: Sendable {
    /// A client of the leader, which knows the images of each node and relays content from unreachable ones.
    func leader() async throws -> HTTPClient

    /// A node that the leader has named, at its cluster port (`IP:PORT`).
    func node(_ id: String, at address: String) async throws -> HTTPClient
}
