import APIClient
import HTTP

/// Removes this node from its cluster.
enum Leave: Command {
    static let syntax = Syntax(
        path: ["leave"], summary: "Remove this node from its cluster",
        options: [.flag("force", short: "f", "Leave even if this node is a manager, or the last one")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let query: [(String, String?)] = arguments.flag("force") ? [("force", "1")] : []
        try await session.engine.call(.post, ["swarm", "leave"], query: query)
        session.console.line("This node left the cluster.")
    }
}
