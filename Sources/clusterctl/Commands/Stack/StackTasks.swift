import APIClient
import HTTP
import Model

/// Lists the tasks of a stack.
enum StackTasks: Command {
    static let syntax = Syntax(
        path: ["stack", "ps"], summary: "List the tasks of a stack with their nodes and states",
        positionals: [StackFileArguments.optionalName],
        options: [
            .flag("all", short: "a", "Include tasks that were replaced by newer ones"),
            .flag("no-trunc", "Do not shorten IDs and messages"),
            .flag("quiet", short: "q", "Print only IDs"),
        ],
        examples: [.init("clusterctl stack ps shop --all --no-trunc", "Show why earlier tasks exited")])

    static func run(_ given: Arguments, in session: Session) async throws {
        let arguments = try StackFileArguments.naming(given)
        let services = try await StackServiceNames.load(arguments.positionals[0], session)
        var tasks = try await session.engine.fetch(
            [Fetched<ClusterTask>].self, ["tasks"], query: [EngineClient.filters(["service": services.map(\.value.id)])]
        )
        if !arguments.flag("all") { tasks = TaskListing.current(tasks) }
        let listing = TaskListing.listing(
            tasks, nodes: try await session.engine.nodes(), now: session.now, isTruncated: !arguments.flag("no-trunc"),
            services: services.map(\.value), reports: try await TaskListing.reports(of: tasks, in: session))
        if arguments.flag("quiet") { session.console.write(listing.ids) } else { try session.show(listing) }
    }
}
