import Dashboard
import HTTP
import Model
import Platform

/// The dashboard for users with a token: at `/dashboard/` of the API (`--dashboard`), and under its own host name behind the proxies.
struct TeamDashboard: Sendable {
    private static let root = "/dashboard/"

    private let site: DashboardSite

    private let webhook: HTTPHandler

    /// - Parameter webhook: answers the requests of git hosts.
    init(gate: AccessGate, time: any TimeSource, webhook: @escaping HTTPHandler = { _ in HTTPResponse(.notFound) }) {
        self.webhook = webhook
        site = DashboardSite(sessions: TokenSessions(gate: gate, time: time), time: time)
    }

    /// Answers on the API's port. Nil for a request that is not for the dashboard.
    func respond(onAPI request: HTTPRequest) async -> HTTPResponse? {
        if request.path + "/" == Self.root { return HTTPResponse(HTTPStatus(308), headers: ["Location": Self.root]) }
        return request.path.hasPrefix(bytes: Self.root) ? await site.respond(to: request, below: Self.root) : nil
    }

    /// Answers a request that a proxy has passed on. The proxy names the visitor's address.
    func respond(behindProxy request: HTTPRequest) async -> HTTPResponse {
        guard request.headers[ProxyRoute.webhookField] == nil else {
            do { return try await webhook(request) } catch {
                let refusal = HTTPError(describing: error)
                return HTTPResponse(
                    refusal.status, headers: ["Content-Type": "text/plain"], body: HTTPBody(refusal.message + "\n"))
            }
        }
        var request = request
        let visitor = request.headers["X-Real-IP"] ?? ""
        request.peer = HTTPPeer(
            address: SocketAddress.parse(visitor.contains(byte: ":") ? "[\(visitor)]:0" : "\(visitor):0"))
        return await site.respond(to: request)
    }
}
