import Dashboard
import HTTP
import Platform

/// The dashboard for users with a token: at `/dashboard/` of the API (`--dashboard`), and under its own host name behind the proxies.
struct TeamDashboard: Sendable {
    private static let root = "/dashboard/"

    private let site: DashboardSite

    init(gate: AccessGate, time: any TimeSource) {
        site = DashboardSite(sessions: TokenSessions(gate: gate, time: time), time: time)
    }

    /// Answers on the API's port. Nil for a request that is not for the dashboard.
    func respond(onAPI request: HTTPRequest) async -> HTTPResponse? {
        if request.path + "/" == Self.root { return HTTPResponse(HTTPStatus(308), headers: ["Location": Self.root]) }
        return request.path.hasPrefix(bytes: Self.root) ? await site.respond(to: request, below: Self.root) : nil
    }

    /// Answers a request that a proxy has passed on. The proxy names the visitor's address.
    func respond(behindProxy request: HTTPRequest) async -> HTTPResponse {
        var request = request
        let visitor = request.headers["X-Real-IP"] ?? ""
        request.peer = HTTPPeer(
            address: SocketAddress.parse(visitor.contains(byte: ":") ? "[\(visitor)]:0" : "\(visitor):0"))
        return await site.respond(to: request)
    }
}
