import APIClient
import HTTP
import Model

/// Lists the tasks of services.
enum ServiceTasks: Command {
    static let syntax = Syntax(
        path: ["service", "ps"], summary: "List the tasks of services with their nodes and states",
        positionals: [.init("SERVICE", "Service name, ID or ID prefix", .many)],
        options: [
            .flag("all", short: "a", "Include tasks that were replaced by newer ones"),
            .flag("no-trunc", "Do not shorten IDs and messages"),
            .flag("quiet", short: "q", "Print only IDs"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var tasks: [Fetched<ClusterTask>] = []
        var services: [Service] = []
        for name in arguments.positionals {
            let service = try await session.engine.fetch(Service.self, ["services", name])
            services += try await session.engine.fetch(
                [Service].self, ["services"], query: [("status", "true"), EngineClient.filters(["id": [service.id]])]
            ).filter { $0.id == service.id }
            tasks += try await session.engine.fetch(
                [Fetched<ClusterTask>].self, ["tasks"], query: [EngineClient.filters(["service": [service.id]])])
        }
        if !arguments.flag("all") { tasks = TaskListing.current(tasks) }
        let nodes = try await session.engine.nodes()
        let listing = TaskListing.listing(
            tasks, nodes: nodes, now: session.now, isTruncated: !arguments.flag("no-trunc"), services: services,
            reports: try await TaskListing.reports(of: tasks, in: session))
        if arguments.flag("quiet") { return session.console.write(listing.ids) }
        try session.show(listing)
        for warning in services.flatMap({ $0.portWarnings(nodes: nodes.namesByID) }) {
            session.console.warn("Warning: \(warning)")
        }
    }
}
