import APIClient
import HTTP

/// Removes networks.
enum NetworkRemove: Command {
    static let syntax = Syntax(
        path: ["network", "rm"], summary: "Remove unused networks",
        positionals: [.init("NETWORK", "Network name, ID or ID prefix", .many)])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try await session.forEach(arguments.positionals) { name in
            try await session.engine.call(.delete, ["networks", name])
            session.console.line(name)
        }
    }
}
