import APIClient
import HTTP
import Model

/// Lists tasks.
enum TaskList: Command {
    static let syntax = Syntax(
        path: ["task", "ls"], summary: "List tasks",
        options: [
            .repeated("service", "SERVICE", "Show only tasks of this service"),
            .value("node", "NODE", "Show only tasks on this node; self is the node you are connected to"),
            .flag("all", short: "a", "Include tasks that were replaced by newer ones"),
            .flag("no-trunc", "Do not shorten IDs and messages"),
            .flag("quiet", short: "q", "Print only IDs"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var query: [(String, String?)] = []
        var services: [Service] = []
        for name in arguments.values("service") {
            services.append(try await session.engine.fetch(Service.self, ["services", name]))
        }
        let ids = services.map(\.id)
        if let node = arguments.value("node") {
            let id = try await NodeInspect.load(node, session).value.id
            query.append(
                services.isEmpty
                    ? EngineClient.filters(["node": [id]]) : EngineClient.filters(["node": [id], "service": ids]))
        } else if !services.isEmpty {
            query.append(EngineClient.filters(["service": ids]))
        }
        var tasks = try await session.engine.fetch([Fetched<ClusterTask>].self, ["tasks"], query: query)
        if !arguments.flag("all") { tasks = TaskListing.current(tasks) }
        if services.isEmpty, !arguments.flag("quiet") {
            services = try await session.engine.fetch([Service].self, ["services"])
        }
        let listing = TaskListing.listing(
            tasks, nodes: try await session.engine.nodes(), now: session.now, isTruncated: !arguments.flag("no-trunc"),
            services: services, reports: try await TaskListing.reports(of: tasks, in: session))
        if arguments.flag("quiet") { session.console.write(listing.ids) } else { try session.show(listing) }
    }
}
