import HTTP
import Model

/// Shows the logs of a stack.
enum StackLogs: Command {
    static let syntax = Syntax(
        path: ["stack", "logs"], summary: "Show the logs of the services of a stack",
        positionals: [
            StackFileArguments.optionalName,
            .init("SERVICE", "Service name in the Compose files (default all)", .any),
        ],
        options: LogQuery.options + [.flag("raw", "Print lines without the task name")],
        examples: [.init("clusterctl stack logs shop web --tail 20 --follow", "Watch the output of one service")])

    static func run(_ given: Arguments, in session: Session) async throws {
        let arguments = try StackFileArguments.naming(given)
        let query = try LogQuery.items(arguments, now: session.now)
        let services = try await StackServiceNames.choose(
            arguments.positionals.dropFirst(), of: arguments.positionals[0], session)
        try await ServiceLogs.print(
            services.map { ["services", $0.id, "logs"] }, of: services.map(\.id), query, arguments, session)
    }
}
