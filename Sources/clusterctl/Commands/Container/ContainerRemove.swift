import APIClient
import HTTP

/// Removes containers.
enum ContainerRemove: Command {
    static let syntax = Syntax(
        path: ["container", "rm"], summary: "Remove containers",
        positionals: [.init("CONTAINER", "Container name, ID or ID prefix", .many)],
        options: [
            .flag("force", short: "f", "Also remove containers that are running"),
            .flag("volumes", short: "v", "Also remove their anonymous volumes"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let query = [("force", "force"), ("v", "volumes")].filter { arguments.flag($0.1) }.map { ($0.0, Optional("1")) }
        try await session.forEach(arguments.positionals) { name in
            try await session.engine.call(.delete, ["containers", name], query: query)
            session.console.line(name)
        }
    }
}
