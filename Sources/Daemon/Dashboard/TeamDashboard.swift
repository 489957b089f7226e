import Dashboard
import HTTP
import Platform

/// The dashboard at `/dashboard/` of the API, for users with a token (`--dashboard`).
struct TeamDashboard: Sendable {
    private static let root = "/dashboard/"

    private let gate: AccessGate
    private let site: DashboardSite

    init(gate: AccessGate, time: any TimeSource) {
        self.gate = gate
        site = DashboardSite(login: .token, time: time) { try await Self.call(gate, $0, from: nil) }
    }

    /// Nil for a request that is not for the dashboard.
    func respond(to request: HTTPRequest) async -> HTTPResponse? {
        if request.path + "/" == Self.root { return HTTPResponse(HTTPStatus(308), headers: ["Location": Self.root]) }
        guard request.path.hasPrefix(bytes: Self.root) else { return nil }
        let address = request.peer.address
        return await site.calling { try await Self.call(gate, $0, from: address) }.respond(
            to: request, below: Self.root)
    }

    /// Calls the API with a session's token alone. The browser's connection, and a certificate on it, give no rights.
    ///
    /// - Parameter address: the browser's, for the audit log.
    private static func call(_ gate: AccessGate, _ request: HTTPRequest, from address: SocketAddress?) async throws
        -> HTTPResponse
    {
        var request = request
        request.peer = HTTPPeer(address: address, entrance: .secured(nil))
        // The API answers 403 for a token that is gone, which the page could not tell from a missing right.
        if let tokens = gate.tokens(), (try? tokens.find(AccessTokens.word(of: request) ?? "")) == nil {
            throw HTTPError(.unauthorized, "the token is unknown or expired")
        }
        return try await gate.respond(to: request)
    }
}
