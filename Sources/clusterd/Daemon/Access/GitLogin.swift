import HTTP
import Platform
import Registry

/// Lets git use the API: it sends a token as its password, only after a challenge, and shows errors only if they are plain text.
enum GitLogin {
    static nonisolated(nonsending) func respond(to request: HTTPRequest, by gate: AccessGate) async throws
        -> HTTPResponse
    {
        guard request.path.hasPrefix(bytes: "/git/") else {
            guard request.query["service"] == "git-receive-pack", request.path.hasSuffix("/info/refs") else {
                return try await gate.respond(to: request)
            }
            return .text("The address of a stack is https://HOST:PORT/git/STACK.git\n", status: .notFound)
        }
        do { return try await gate.respond(to: RegistryLogin.withToken(request)) } catch {
            let refusal = HTTPError(describing: error)
            guard refusal.status == .unauthorized || refusal.message == AccessTokens.unknown.message else {
                return .text(refusal.message + "\n", status: refusal.status)
            }
            var challenge = HTTPResponse.text(
                "Log in with 'clusterctl user login', or use an access token that has not expired as the password.\n",
                status: .unauthorized)
            challenge.headers["Www-Authenticate"] = "Basic realm=\"Martlet\""
            return challenge
        }
    }
}
