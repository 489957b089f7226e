import APIClient
import HTTP

/// Removes API tokens.
enum TokenRemove: Command {
    static let syntax = Syntax(
        path: ["token", "rm"], summary: "Remove API tokens. They stop working immediately",
        positionals: [.init("TOKEN", "Token name, ID or ID prefix", .many)])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try await session.forEach(arguments.positionals) { name in
            try await session.engine.call(.delete, ["tokens", name])
            session.console.line(name)
        }
    }
}
