import Access
import HTTP
import Model
import Platform

/// The options of ps(1) in `docker top` can show a container's environment, so they need the permissions of `exec`.
///
/// `GET /containers/{id}/top` ignores them. The gate first tries `POST` on the same path, which applies them and is authorized like
/// `exec`, by this node, the leader and the container's node. A header could not carry that decision: a manager of version 0.6.0
/// forwards the headers that it does not know, but no such route.
extension AccessGate {
    /// Whether the request is a client's `docker top` with options of ps. A manager has made this choice for its client already.
    static func isTopWithOptions(_ request: HTTPRequest, by caller: Caller, to route: Route) -> Bool {
        request.method == .get && route.rights.need?.kind == .container && request.path.hasSuffix("/top")
            && request.query["ps_args"]?.isEmpty == false && !caller.isManager
    }

    /// Lists the processes with the caller's options if it may use them, and with the fixed columns otherwise.
    nonisolated(nonsending) func respondToTop(_ request: HTTPRequest) async throws -> HTTPResponse {
        // A container that the caller may not change can be hidden from it (404), and version 0.6.0 lacks the route (405).
        let refusals: [HTTPStatus] = [.forbidden, .notFound, .methodNotAllowed]
        var withOptions = request
        withOptions.method = .post
        withOptions.body = .empty
        do {
            let response = try await respond(to: withOptions)
            guard refusals.contains(response.status) else { return response }
            // Frees the connection to the node that refused.
            _ = try await response.body.collect(upTo: HTTPJSON.defaultLimit)
        } catch {
            guard refusals.contains(HTTPError(describing: error).status) else { throw error }
        }
        // Without the query, which a node of version 0.6.0 would apply.
        var plain = HTTPRequest(.get, request.path, headers: request.headers)
        plain.peer = request.peer
        return try await respond(to: plain)
    }
}
