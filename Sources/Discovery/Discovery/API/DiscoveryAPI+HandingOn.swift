public import HTTP

extension DiscoveryAPI {
    /// The request as another node may answer it: a session without a node is of the one that was asked, and so is what a read of the
    /// catalog calls `_agent`.
    ///
    /// - Throws: `HTTPError` for a session that nobody would create.
    public static func completed(_ request: HTTPRequest, node: String) async throws -> HTTPRequest {
        if request.method.isSafe, CatalogAPI.hasPath(of: request) {
            var completed = request
            completed.headers[CatalogAPI.nodeField] = node
            return completed
        }
        guard request.path == "/v1/session/create", request.method == .put else { return request }
        return try await SessionRoutes.completed(request, node: node).request
    }
}
