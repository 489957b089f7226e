import APIClient
import HTTP
import Model

/// Shows the logs of a task.
enum TaskLogs: Command {
    static let syntax = Syntax(
        path: ["task", "logs"], summary: "Show the logs of a task",
        positionals: [.init("TASK", "Task ID or ID prefix")], options: LogQuery.options)

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let query = try LogQuery.items(arguments, now: session.now)
        let response = try await session.engine.open(.get, ["tasks", arguments.positionals[0], "logs"], query: query)
        try await LogPrinter.print(response, to: session.console)
    }
}
