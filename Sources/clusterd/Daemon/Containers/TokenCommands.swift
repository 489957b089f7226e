import Access
import HTTP
import Model
import Platform

/// Kills the commands that a token has started in containers, once the token is removed, expires, or does not allow them any more.
///
/// A command outlives its connection, as in Docker, and workers know no tokens. So the manager that admitted the start follows the
/// command until it ends.
struct TokenCommands: Sendable {
    enum Limits {
        /// Between two checks whether a command still runs.
        static let poll: Duration = .seconds(10)
        /// Failed requests in a row after which a command is given up: five minutes without its node.
        static let attempts = 30
    }

    let calls: OpenCalls
    let tokens: @Sendable () -> AccessTokens?
    /// The container routes, which reach the command on any node.
    let containers: Router
    let time: any TimeSource

    private struct State: Decodable {
        let exitCode: Int?

        enum CodingKeys: String, CodingKey { case exitCode = "ExitCode" }
    }

    /// Answers `POST /exec/{exec}/start` with `route`, and follows the command if a token has started it.
    func start(_ request: HTTPRequest, by route: APIRoute) async throws -> HTTPResponse {
        // The manager that forwards a call follows it.
        guard request.peer.nodeID == nil, let id = request.headers[AccessToken.callerField] else {
            return try await route.handler(request)
        }
        guard let token = tokens()?.tokens[id] else { throw AccessTokens.unknown }
        let path = "/exec/" + PercentCoding.encode(try request.capture("exec"))
        let response = try await route.handler(request)
        guard response.status.code < 300 else { return response }
        let rights = route.rights(request)
        // Outlives the request, and ends with the command or the token.
        Task {
            do {
                try await calls.hold(request, needing: rights, by: Caller(token), known: tokens) {
                    try await waitForEnd(of: path)
                }
            } catch let error as HTTPError where error.status == .forbidden {
                await kill(path)
            } catch {
                // This node stops, or is no manager any more. That ends no workload.
            }
        }
        return response
    }

    private func waitForEnd(of path: String) async throws {
        var failures = 0
        while failures < Limits.attempts {
            try await time.sleep(for: Limits.poll)
            let (status, body) = await ask(.get, path + "/json")
            if status == .notFound || (try? HTTPJSON.decode(State.self, from: body))?.exitCode != nil { return }
            failures = status == .ok ? 0 : failures + 1
        }
    }

    private func kill(_ path: String) async {
        for _ in 0..<Limits.attempts {
            if await ask(.post, path + "/kill").status.code < 500 { return }
            try? await time.sleep(for: Limits.poll)
        }
        Logger("access").warning("cannot end a command of a removed token", ["command": path])
    }

    private func ask(_ method: HTTPMethod, _ path: String) async -> (status: HTTPStatus, body: [UInt8]) {
        do {
            let answer = try await containers.respond(to: HTTPRequest(method, path))
            return (answer.status, try await answer.body.collect(upTo: HTTPJSON.defaultLimit))
        } catch {
            return (HTTPError(describing: error).status, [])
        }
    }
}
