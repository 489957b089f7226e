import APIClient
import HTTP
import Model

/// Stops scheduling new tasks on nodes.
enum NodePause: Command {
    static let syntax = Syntax(
        path: ["node", "pause"], summary: "Schedule no new tasks on nodes. Running tasks stay",
        positionals: [.init("NODE", "Node name, ID or ID prefix; self is the node you are connected to", .many)])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try await session.forEach(arguments.positionals) { name in
            let node = try await NodeUpdate.change(name, session) { $0.availability = .pause }
            session.console.line(node.displayName)
        }
    }
}
