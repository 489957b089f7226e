import APIClient
import HTTP
import Model

/// Shows the logs of a service.
enum ServiceLogs: Command {
    static let syntax = Syntax(
        path: ["service", "logs"], summary: "Show the logs of a service from all nodes",
        positionals: [.init("SERVICE", "Service name, ID or ID prefix")],
        options: LogQuery.options + [.flag("raw", "Print lines without the task name")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let query = try LogQuery.items(arguments, now: session.now)
        let service = try await session.engine.fetch(Service.self, ["services", arguments.positionals[0]])
        try await print([["services", service.id, "logs"]], of: [service.id], query, arguments, session)
    }

    /// Prints logs in the order of time, with the names of the tasks that they are from.
    ///
    /// - Parameters:
    ///   - paths: of the logs in the API.
    ///   - services: the IDs of their services.
    static func print(
        _ paths: [[String]], of services: [String], _ query: [(String, String?)], _ arguments: Arguments,
        _ session: Session
    ) async throws {
        var label: (@Sendable (String) -> String)?
        if !arguments.flag("raw") {
            let filters = EngineClient.filters(["service": services.count == 1 ? services : []])
            let tasks = try await session.engine.fetch([ClusterTask].self, ["tasks"], query: [filters])
            let nodes = try await session.engine.nodeNames()
            let names = Dictionary(tasks.map { ($0.id, name($0, nodes)) }, uniquingKeysWith: { first, _ in first })
            label = { names[$0] ?? $0.shortened }
        }
        let details: [(String, String?)] = label == nil ? [] : [("details", "1")]
        let merge = MergedLogPrinter(to: session.console, showsTime: arguments.flag("timestamps"), label: label)
        try await merge.print(paths, following: arguments.flag("follow")) { path in
            try await session.engine.open(
                .get, path, query: query.filter { $0.0 != "timestamps" } + [("timestamps", "1")] + details)
        }
    }

    /// `web.1.k4k6ymtcne9y@host1`, as Docker prints it.
    private static func name(_ task: ClusterTask, _ nodes: [String: String]) -> String {
        "\(task.shortName(nodes: nodes)).\(task.id.shortened)@\(task.nodeID.map { nodes[$0] ?? $0 } ?? "")"
    }
}
