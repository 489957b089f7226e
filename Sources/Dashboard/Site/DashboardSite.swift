package import HTTP
package import Platform

/// Serves the dashboard to browsers: the page's files, the login, and the API for those who have a session
/// (docs/design/dashboard.md).
package struct DashboardSite: Sendable {
    /// How users log in.
    package enum Login: String, Sendable, Encodable {
        /// With a code from `makeCode`. Sessions have the rights of the site's own connection, so only loopback names are served.
        case link
        /// With an access token, which the site sends with each request of the session.
        case token
    }

    private struct Credentials: Decodable {
        var code: String?
        var token: String?

        enum CodingKeys: String, CodingKey {
            case code = "Code"
            case token = "Token"
        }
    }

    private static let credentialBytes = 1024

    private let login: Login
    private let files: PageFiles
    private let sessions: SessionTable
    private let api: HTTPHandler

    /// - Parameter api: answers a request to the API. For one that asks for an upgrade, it returns the raw stream as `takeover`.
    package init(login: Login, files: PageFiles = PageFiles(), time: any TimeSource, api: @escaping HTTPHandler) {
        self.init(login: login, files: files, sessions: SessionTable(time: time), api: api)
    }

    private init(login: Login, files: PageFiles, sessions: SessionTable, api: @escaping HTTPHandler) {
        self.login = login
        self.files = files
        self.sessions = sessions
        self.api = api
    }

    /// The same site with the same sessions, whose requests go to another handler.
    package func calling(_ api: @escaping HTTPHandler) -> DashboardSite {
        DashboardSite(login: login, files: files, sessions: sessions, api: api)
    }

    /// A new code for the fragment of a link. It opens one session, within a minute.
    package func makeCode() -> String { sessions.makeCode() }

    /// Answers a request of a browser. Errors are answers too, so that they have the security headers.
    ///
    /// - Parameter root: the path that the site is served at, with a slash at its end.
    package func respond(to request: HTTPRequest, below root: String = "/") async -> HTTPResponse {
        var response: HTTPResponse
        do {
            try BrowserPolicy.check(request, isLoopbackOnly: login == .link)
            response = try await route(request, below: root)
        } catch {
            response = .failure(HTTPError(describing: error))
        }
        BrowserPolicy.addHeaders(to: &response)
        return response
    }

    private func route(_ request: HTTPRequest, below root: String) async throws -> HTTPResponse {
        guard let path = request.path.after(bytes: root) else { throw HTTPError(.notFound, "page not found") }
        let (first, rest) = path.cut(byte: "/")
        switch (request.method, first, rest) {
        case (.get, "session", nil): return try .json(["Login": login])
        case (.post, "session", nil): return try await logIn(request)
        case (.delete, "session", nil):
            sessions.end(try sessions.find(Self.bearer(of: request)))
            return HTTPResponse(.noContent)
        case (_, "api", let rest?):
            let query = request.target.cut(byte: "?").after.map { "?\($0)" } ?? ""
            return try await relay(Self.bearer(of: request)).forward(request, to: "/\(rest)\(query)")
        // Scripts cannot give a WebSocket headers, so these two have the secret in the query.
        case (.get, "stream", let rest?):
            return try await relay(request.query["session"]).stream(request, of: "/\(rest)")
        case (.get, "terminal", let exec?) where !exec.contains(byte: "/"):
            return try await relay(request.query["session"]).terminal(request, of: "/exec/\(exec)")
        case (.get, _, _), (.head, _, _):
            return try await files.file(at: path.isEmpty ? "index.html" : String(path)).response(to: request)
        default: throw HTTPError(.notFound, "page not found")
        }
    }

    private func relay(_ secret: String?) throws -> SessionRelay {
        SessionRelay(session: try sessions.find(secret), sessions: sessions, api: api)
    }

    private static func bearer(of request: HTTPRequest) -> String? {
        request.headers["Authorization"]?.after(bytes: "Bearer ").map(String.init)
    }

    private func logIn(_ request: HTTPRequest) async throws -> HTTPResponse {
        let credentials = try await request.decode(Credentials.self, upTo: Self.credentialBytes)
        var token: String?
        switch login {
        case .link:
            guard sessions.redeem(credentials.code ?? "") else {
                throw HTTPError(
                    .unauthorized,
                    "this link was used already or is older than a minute. Press Enter in 'clusterctl dashboard' for a new one"
                )
            }
        case .token:
            guard let given = credentials.token, given.utf8.allSatisfy({ $0.isAlphanumeric || $0 == UInt8(ascii: "-") })
            else { throw HTTPError(.unauthorized, "this is not an access token. 'clusterctl token create' makes one") }
            let check = try await api(HTTPRequest(.get, "/_ping", headers: ["Authorization": "Bearer \(given)"]))
            guard check.status.isSuccess else { return check }
            token = given
        }
        let (secret, expiresAt) = try sessions.open(token: token)
        return try .json(["Secret": secret, "ExpiresAt": expiresAt.description])
    }
}
