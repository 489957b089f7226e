import APIClient
import HTTP
import Model

/// Lets nodes run new tasks again.
enum NodeActivate: Command {
    static let syntax = Syntax(
        path: ["node", "activate"], summary: "Let nodes run new tasks again, after drain or pause",
        positionals: [.init("NODE", "Node name, ID or ID prefix; self is the node you are connected to", .many)])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try await session.forEach(arguments.positionals) { name in
            let node = try await NodeUpdate.change(name, session) { $0.availability = .active }
            session.console.line(node.displayName)
        }
    }
}
