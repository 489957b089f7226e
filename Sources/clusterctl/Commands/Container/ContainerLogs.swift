import APIClient
import HTTP
import Model

/// Shows the logs of a container.
enum ContainerLogs: Command {
    static let syntax = Syntax(
        path: ["container", "logs"], summary: "Show the logs of a container",
        positionals: [.init("CONTAINER", "Container name or ID, or a task such as web.1")], options: LogQuery.options)

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let query = try LogQuery.items(arguments, now: session.now)
        let response = try await session.engine.open(
            .get, ["containers", arguments.positionals[0], "logs"], query: query)
        try await LogPrinter.print(response, to: session.console)
    }
}
