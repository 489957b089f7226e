import APIClient
import DockerAPI
import HTTP
import Model

/// Ends the session of `user login`.
enum UserLogout: Command {
    static let syntax = Syntax(
        path: ["user", "logout"], summary: "Log out of the current context, and remove that context")

    static func run(_ arguments: Arguments, in session: Session) async throws {
        guard let token = try Destination.resolve(arguments, session.environment).token else {
            throw Failure(
                "the current context is not a user login",
                hint: "Name one with --context. 'clusterctl context ls' lists them.")
        }
        do {
            try await session.engine.call(
                .post, ["cluster", "sessions", "end"], json: TokenSession.Proof(secret: token))
        } catch let error as EngineError where error.reason == .unknownToken {
            // The session has ended already.
        }
        var contexts = try Contexts.load(session.environment)
        contexts.contexts = contexts.contexts.filter { $0.value.token != token }
        if contexts.contexts[contexts.current ?? ""] == nil { contexts.current = nil }
        try contexts.save(session.environment)
        session.console.line("Logged out")
    }
}
