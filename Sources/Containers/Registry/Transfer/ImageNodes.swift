import HTTP

/// The nodes of a cluster, for reading their images by the OCI distribution API.
protocol ImageNodes: Sendable {
    /// Sends a request to the leader, which knows the images of each node and relays content from unreachable ones.
    ///
    /// - Throws: `HTTPError`, also when the leader is lost before it answers.
    func askLeader(_ request: HTTPRequest) async throws -> HTTPResponse

    /// A node that the leader has named, at its cluster port (`IP:PORT`).
    func node(_ id: String, at address: String) async throws -> HTTPClient
}
