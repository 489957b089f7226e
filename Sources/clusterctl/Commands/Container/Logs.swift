import APIClient
import Model

/// Shows the output of a container, wherever it is.
enum Logs: Command {
    static let syntax = Syntax(
        path: ["logs"], summary: "Show the output of a container or task, on any node",
        positionals: [.init("CONTAINER", "Container name or ID, a task such as web.1, or a service")],
        options: LogQuery.options,
        notes: ["A service shows the output of all its tasks, as with 'clusterctl service logs'."])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        do { try await ContainerLogs.run(arguments, in: session) } catch let error as EngineError where error.isNotFound
        {
            let name = arguments.positionals[0]
            guard (try? await session.engine.fetch(Service.self, ["services", name]))?.name == name else { throw error }
            var onward = Arguments(path: ServiceLogs.syntax.path)
            onward.positionals = arguments.positionals
            onward.values = arguments.values
            try await ServiceLogs.run(onward, in: session)
        }
    }
}
