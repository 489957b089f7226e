import APIClient
import HTTP
import Model

/// Shows details of tasks.
enum TaskInspect: Command {
    static let syntax = Syntax(
        path: ["task", "inspect"], summary: "Show details of tasks as JSON",
        positionals: [.init("TASK", "Task ID or ID prefix", .many)])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var tasks: [JSONValue] = []
        for id in arguments.positionals { tasks.append(try await session.engine.fetch(JSONValue.self, ["tasks", id])) }
        try session.show(tasks)
    }
}
