import APIClient
import HTTP

/// Removes API tokens.
enum TokenRemove: Command {
    static let syntax = Syntax(
        path: ["token", "rm"], summary: "Remove API tokens. They stop working immediately",
        positionals: [.init("TOKEN", "Token name, ID or ID prefix", .many)])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try await session.forEach(arguments.positionals) { name in
            let automations = await session.automations(ofToken: name)
            try await session.engine.call(.delete, ["tokens", name])
            session.console.line(name)
            session.console.warn(of: automations)
        }
    }
}

extension Session {
    /// What the removal of a token does to the stacks that are deployed automatically in its name.
    func automations(ofToken name: String) async -> [String] {
        (try? await engine.fetch([String].self, ["cluster", "automations"], query: [("token", name)])) ?? []
    }
}
