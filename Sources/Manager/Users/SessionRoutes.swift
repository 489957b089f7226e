import Access
import ControlAPI
import HTTP
import Model
import Platform
import Store

/// `/cluster/sessions`: logins to the dashboard with a token, and all logouts. The body proves the right, so a session cannot open another one.
enum SessionRoutes {
    enum Limits {
        static let bodyBytes = 1024
    }

    private static let unknown = HTTPError(.unauthorized, "the token is unknown or expired")

    static func register(in leader: inout LeaderRoutes) {
        leader.post("/cluster/sessions", .open.audited.confidential) { try .json(await open($1, $0)) }
        leader.post("/cluster/sessions/end", .open.audited.confidential) { api, request in
            let (id, secret) = try await proof(in: request)
            try await api.update { try $0.endSession(AccessToken.hash(of: secret), of: id) }
            return HTTPResponse(.noContent)
        }
    }

    private static func open(_ request: HTTPRequest, _ api: ClusterAPI) async throws -> TokenSession.Proof {
        let (id, proof) = try await proof(in: request)
        return try await api.update { transaction in
            guard let token = transaction.get(AccessToken.self, id), token.isProved(by: proof, now: transaction.now)
            else {
                throw unknown
            }
            return TokenSession.Proof(secret: try transaction.openSession(of: id).secret)
        }
    }

    private static func proof(in request: HTTPRequest) async throws -> (id: String, secret: String) {
        let word = try await request.decode(TokenSession.Proof.self, upTo: Limits.bodyBytes).secret
        guard let parts = AccessToken.parts(of: word) else { throw unknown }
        return parts
    }
}
