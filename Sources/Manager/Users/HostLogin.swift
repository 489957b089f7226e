import ControlAPI
import Dispatcher
import HTTP
import Model
import Planning
import Platform
import Store

/// Passes a login from the dashboard on to the host of a route, or to a terminal.
///
/// The receiver keeps a secret and sends the browser to the dashboard with its hash. The dashboard gets a code for that hash, and only
/// the receiver can exchange it.
struct HostLogin {
    private enum Limits {
        static let hostCode: Duration = .seconds(60)
        /// A person copies this code.
        static let terminalCode: Duration = .seconds(300)
        /// How long a login waits for proxies that are slow.
        static let proxies: Duration = .seconds(3)
        static let beginSeconds = 3600
        /// A longer path is forgotten during the login, because addresses have limits.
        static let pathBytes = 2048
    }

    /// The cookie with the receiver's secret.
    private static let beginCookie = ProxyRoute.loginCookie + "-begin"

    let call: LoginCall

    private var api: ClusterAPI { call.api }
    private var form: LoginForm { call.form }

    /// A code for the browser's session. For a host, the answer is the URL that takes it there.
    func issueCode() async throws -> [String: String] {
        let (token, session) = try call.session(in: api.snapshot)
        let host = try await form.host == nil ? nil : protectedHost()
        guard let challenge = form.challenge, Digest.bytes(hex: challenge)?.count == Digest.length else {
            throw Refusal(.invalid, "this link is incomplete. Start the login again")
        }
        let code = LoginDesk.Code(
            tokenID: token.id, session: session.hash, host: host, challenge: challenge,
            expiresAt: api.now() + (host == nil ? Limits.terminalCode : Limits.hostCode))
        let text = api.logins.issue(code, at: api.now())
        guard let host else { return ["Code": text] }
        let query = HTTPQuery.encode([("code", text), ("to", Self.path(form.target))])
        return ["URL": origin(of: host) + ProxyRoute.loginPath + "/enter?" + query]
    }

    /// Exchanges a terminal's code for a session.
    func logInTerminal() async throws -> LoginResult {
        let code = api.logins.redeem((form.code ?? "").trimmed, for: nil, secret: form.secret ?? "", at: api.now())
        return try await api.update { transaction in
            guard let code,
                transaction.get(AccessToken.self, code.tokenID)?.session(code.session, now: transaction.now) != nil
            else { throw HTTPError(.forbidden, "the code is wrong, used or older than five minutes. Log in again") }
            return try transaction.openSession(of: code.tokenID, forTerminal: true)
        }
    }

    /// Answers a request below `ProxyRoute.loginPath` of a route's host.
    func answerVisitor() async throws -> HTTPResponse {
        let host = try await protectedHost()
        guard let dashboard = api.snapshot.proxySettings.dashboardURL else {
            throw HTTPError(.serviceUnavailable, "nobody can log in, because the dashboard has no host name")
        }
        let target = form.target?.after(bytes: ProxyRoute.loginPath).map(String.init) ?? ""
        if let path = target.after(bytes: "/login") { return begin(on: host, to: String(path), at: dashboard) }
        let request = HTTPRequest(.get, target)
        switch request.path {
        case "/enter":
            return try await enter(host, code: request.query["code"] ?? "", to: Self.path(request.query["to"]))
        case "/logout":
            if let visit = visit(on: host) {
                try await api.update { try $0.endSession(visit.session, of: visit.tokenID) }
            }
            await awaitProxies()
            return Self.redirect(to: dashboard, cookies: [(ProxyRoute.loginCookie, "", 0)])
        default: throw HTTPError(.notFound, "page not found")
        }
    }

    private func begin(on host: RouteHost, to path: String, at dashboard: String) -> HTTPResponse {
        // Another login would lead the browser in a circle.
        guard visit(on: host) == nil else {
            var response = HTTPResponse.text(
                "You are logged in, and this proxy has not received the session yet.\n", status: .serviceUnavailable)
            response.headers["Refresh"] = "2; url=\(origin(of: host))\(Self.path(path))"
            return response
        }
        // Several tabs may log in at the same time.
        let secret =
            cookie(Self.beginCookie).flatMap { Digest.bytes(hex: $0)?.count == UserLimits.secretBytes ? $0 : nil }
            ?? Identifier.randomHex(bytes: UserLimits.secretBytes)
        let query = HTTPQuery.encode([
            ("host", host.text), ("challenge", AccessToken.hash(of: secret)), ("to", Self.path(path)),
        ])
        return Self.redirect(
            to: "\(dashboard)#/login/host?\(query)", cookies: [(Self.beginCookie, secret, Limits.beginSeconds)])
    }

    private func enter(_ host: RouteHost, code text: String, to path: String) async throws -> HTTPResponse {
        let code = api.logins.redeem(text, for: host, secret: cookie(Self.beginCookie) ?? "", at: api.now())
        // Another tab was quicker.
        guard visit(on: host) == nil else { return Self.redirect(to: origin(of: host) + path, cookies: []) }
        let secret = Identifier.randomHex(bytes: UserLimits.secretBytes)
        let end = try await api.update { transaction in
            guard let code, var token = transaction.get(AccessToken.self, code.tokenID),
                var session = token.session(code.session, now: transaction.now)
            else {
                throw HTTPError(
                    .forbidden,
                    "this login has expired, or was started in another browser. Allow cookies, and open \(origin(of: host))/ again"
                )
            }
            let visit = TokenSession.Visit(host: host, hash: AccessToken.hash(of: secret))
            session.visits = (session.visits ?? []).suffix(UserLimits.visits - 1) + [visit]
            token.sessions = token.sessions?.map { $0.hash == session.hash ? session : $0 }
            try transaction.put(token)
            return session.expiresAt
        }
        await awaitProxies()
        let seconds = Int((end - api.now()).components.seconds)
        return Self.redirect(
            to: origin(of: host) + path,
            cookies: [(ProxyRoute.loginCookie, secret, seconds), (Self.beginCookie, "", 0)])
    }

    /// The form's host. A code must go to no other place than our own route on it.
    private func protectedHost() async throws -> RouteHost {
        let routes = try await api.operations.proxyStatus(asOf: api.snapshot.revision)?.plan.table.routes ?? [:]
        guard let host = RouteHost(String((form.host ?? "").cut(byte: ":").before)), !host.isPattern,
            routes[host.text]?.route.tls != .passthrough,
            [host, host.wildcard].contains(where: {
                $0.flatMap { routes[$0.text + ProxyRoute.loginPath] }?.isDashboard == true
            })
        else { throw Refusal(.notFound, "no route of this cluster requires a login on that host") }
        return host
    }

    /// The session that the visitor's cookie for this host belongs to.
    private func visit(on host: RouteHost) -> (tokenID: String, session: String)? {
        guard let secret = cookie(ProxyRoute.loginCookie) else { return nil }
        let (visit, now) = (TokenSession.Visit(host: host, hash: AccessToken.hash(of: secret)), api.now())
        let isOwn = { (session: TokenSession) in now < session.expiresAt && session.visits?.contains(visit) == true }
        let token = api.snapshot.all(AccessToken.self) { $0.sessions?.contains(where: isOwn) == true }.first
        return token.flatMap { token in token.sessions?.first(where: isOwn).map { (token.id, $0.hash) } }
    }

    private func awaitProxies() async {
        try? await withTimeLimit(Limits.proxies, on: api.clock) { [api] in
            try await api.operations.awaitProxies(asOf: api.snapshot.revision)
        }
    }

    /// The last cookie of this name, which is the one that HAProxy reads.
    private func cookie(_ name: String) -> String? {
        (form.cookies ?? "").split(byte: ";").compactMap { String($0).trimmed.after(bytes: name + "=") }.last.map(
            String.init)
    }

    private func origin(of host: RouteHost) -> String {
        api.snapshot.proxySettings.listeners.origin(of: host.text, isSecure: true)
    }

    /// The path with its query if it is safe behind an origin, otherwise `/`.
    private static func path(_ text: String?) -> String {
        guard let text, text.hasPrefix(bytes: "/"), text.utf8.count <= Limits.pathBytes,
            text.utf8.allSatisfy({ (0x21...0x7E).contains($0) })
        else { return "/" }
        return text
    }

    private static func redirect(to url: String, cookies: [(name: String, value: String, seconds: Int)]) -> HTTPResponse
    {
        var response = HTTPResponse(.found, headers: ["Location": url])
        for (name, value, seconds) in cookies {
            response.headers.add(
                "Set-Cookie", "\(name)=\(value); Path=/; Max-Age=\(seconds); Secure; HttpOnly; SameSite=Lax")
        }
        return response
    }
}
