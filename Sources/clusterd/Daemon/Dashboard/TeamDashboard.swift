import Dashboard
import HTTP
import Model
import Platform
import Store

/// The dashboard for users and tokens: at `/dashboard/` of the API (`--dashboard`), and under its own host name behind the proxies.
/// The proxies also bring webhooks, requests for the keys of identity tokens, the logins of routes, and calls of the API on that host name here.
struct TeamDashboard: Sendable {
    private static let root = "/dashboard/"

    private let gate: AccessGate
    private let sessions: TokenSessions
    private let site: DashboardSite
    private let webhook: HTTPHandler

    /// - Parameter webhook: answers the requests of git hosts.
    init(gate: AccessGate, time: any TimeSource, webhook: @escaping HTTPHandler = { _ in HTTPResponse(.notFound) }) {
        self.gate = gate
        self.webhook = webhook
        sessions = TokenSessions(gate: gate, time: time)
        site = DashboardSite(sessions: sessions, time: time)
    }

    /// Answers on the API's port. Nil for a request that is not for the dashboard.
    func respond(onAPI request: HTTPRequest) async -> HTTPResponse? {
        if request.path + "/" == Self.root { return HTTPResponse(HTTPStatus(308), headers: ["Location": Self.root]) }
        return request.path.hasPrefix(bytes: Self.root) ? await site.respond(to: request, below: Self.root) : nil
    }

    /// Answers a request that a proxy has passed on. The proxy names the visitor's address.
    func respond(behindProxy given: HTTPRequest) async throws -> HTTPResponse {
        // A visitor can add the header of another route, and cannot take that of this route away. These handlers are open to all.
        if given.headers[ProxyRoute.identityField] != nil {
            return await Self.withPlainErrors { try identityDocument(for: given) }
        }
        if given.headers[ProxyRoute.webhookField] != nil {
            return await Self.withPlainErrors { try await webhook(given) }
        }
        var request = given
        let visitor = request.headers["X-Real-IP"] ?? ""
        request.peer = HTTPPeer(
            address: SocketAddress.parse(visitor.contains(byte: ":") ? "[\(visitor)]:0" : "\(visitor):0"))
        if request.headers[ProxyRoute.loginField] != nil {
            return await Self.withPlainErrors { try await logIn(request) }
        }
        guard Self.isForAPI(request) else { return await site.respond(to: request) }
        request.peer.entrance = .secured(nil)
        request.restoreBodyFromHeader()
        return try await GitLogin.respond(to: request, by: gate)
    }

    /// Responds from this manager's own state, so that tokens can be verified while the managers have no majority.
    private func identityDocument(for request: HTTPRequest) throws -> HTTPResponse {
        guard let documents = gate.tokens()?.state()?.identityDocuments, !documents.keys.isEmpty else {
            throw HTTPError(.serviceUnavailable, "this manager has no identity keys yet. Try again")
        }
        var response: HTTPResponse
        switch request.path {
        case ProxyRoute.identityPath + IdentityDocuments.discoveryPath: response = try .json(documents.discovery)
        case ProxyRoute.identityPath + IdentityDocuments.keySetPath: response = try .json(documents.keySet)
        default: throw HTTPError(.notFound, "page not found")
        }
        response.headers["Cache-Control"] = "public, max-age=300"
        return response
    }

    /// Whether it comes from `clusterctl` or git. No page may call the API like this, because a browser may remember git's password.
    private static func isForAPI(_ request: HTTPRequest) -> Bool {
        ["/v1.", "/v1/", "/git/"].contains { request.path.hasPrefix(bytes: $0) } && request.headers["Origin"] == nil
    }

    /// Passes the request of a route's visitor on to the leader.
    private func logIn(_ request: HTTPRequest) async throws -> HTTPResponse {
        let form = [
            "Host": request.headers["Host"] ?? "", "Target": request.target,
            "Cookies": request.headers.values(of: "Cookie").joined(separator: "; "),
        ]
        var step = request
        step.body = HTTPBody(try JSON.encode(form))
        var response = try await sessions.logIn(step: "visitor", by: step, as: nil)
        if response.status.code >= 400, response.headers["Refresh"] == nil {
            throw HTTPError(
                response.status,
                (try? await response.decode([String: String].self)["message"]) ?? "the login has failed")
        }
        response.headers["Cache-Control"] = "no-store"
        response.headers["Referrer-Policy"] = "no-referrer"
        return response
    }

    private static func withPlainErrors(_ answer: () async throws -> HTTPResponse) async -> HTTPResponse {
        do { return try await answer() } catch {
            let refusal = HTTPError(describing: error)
            return HTTPResponse(
                refusal.status, headers: ["Content-Type": "text/plain"], body: HTTPBody(refusal.message + "\n"))
        }
    }
}
