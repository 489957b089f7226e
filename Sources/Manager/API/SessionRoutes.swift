internal import Access
internal import HTTP
internal import Model
internal import Platform
internal import Store

/// `/cluster/sessions`: logins to the dashboard with a token. The body proves the right, so a session cannot open another one.
enum SessionRoutes {
    enum Limits {
        static let lifetime: Duration = .seconds(12 * 3600)
        /// Sessions of one token. A further one ends the oldest.
        static let sessions = 100
        static let secretBytes = 32
        static let bodyBytes = 1024
    }

    private static let unknown = HTTPError(.unauthorized, "the token is unknown or expired")

    static func register(in leader: inout LeaderRoutes) {
        leader.post("/cluster/sessions", .open.audited.confidential) { try .json(await open($1, $0)) }
        leader.post("/cluster/sessions/end", .open.audited.confidential) { api, request in
            let (id, secret) = try await proof(in: request)
            try await api.update { transaction in
                guard var token = transaction.get(AccessToken.self, id), token.hasSession(secret, now: transaction.now)
                else { return }
                token.sessions?.removeAll { $0.hash == AccessToken.hash(of: secret) }
                try transaction.put(token)
            }
            return HTTPResponse(.noContent)
        }
    }

    private static func open(_ request: HTTPRequest, _ api: ClusterAPI) async throws -> TokenSession.Proof {
        let (id, proof) = try await proof(in: request)
        guard api.proposer.reaches(level: CommandLevel.sessions) else {
            throw HTTPError(
                .notImplemented, "not all managers support logins yet. Upgrade clusterd on all managers first")
        }
        let secret = Identifier.randomHex(bytes: Limits.secretBytes)
        try await api.update { transaction in
            let now = transaction.now
            guard var token = transaction.get(AccessToken.self, id), token.isProved(by: proof, now: now) else {
                throw unknown
            }
            let end = now + Limits.lifetime
            let session = TokenSession(hash: AccessToken.hash(of: secret), expiresAt: min(end, token.expiresAt ?? end))
            token.sessions =
                (token.sessions ?? []).filter { now < $0.expiresAt }.suffix(Limits.sessions - 1) + [session]
            try transaction.put(token)
        }
        return TokenSession.Proof(secret: AccessToken.word(id: id, secret: secret))
    }

    private static func proof(in request: HTTPRequest) async throws -> (id: String, secret: String) {
        let word = try await request.decode(TokenSession.Proof.self, upTo: Limits.bodyBytes).secret
        guard let parts = AccessToken.parts(of: word) else { throw unknown }
        return parts
    }
}
