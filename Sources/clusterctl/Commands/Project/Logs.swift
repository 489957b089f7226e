import Model

/// Shows the logs of a container, of services, or of the current directory's stack.
enum Logs: Command {
    static let syntax = Syntax(
        path: ["logs"], summary: "Show the logs of this directory's stack, or of the named services or container",
        positionals: [
            .init("NAME", "Service, container, or a task such as web.1 (default all services of the stack)", .any)
        ],
        options: [ProjectStack.option] + StackLogs.syntax.options,
        notes: ["A service shows the logs of its tasks on all nodes. A container of the same name takes precedence."],
        examples: [.init("clusterctl logs -f web", "Follow the logs of the service web of this directory's stack")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        guard arguments.positionals.count == 1 else {
            return try await StackLogs.run(ProjectStack.arguments(arguments, arguments.positionals), in: session)
        }
        var onward = arguments
        try await session.withContainer(arguments.positionals[0], in: arguments.value("stack")) { container in
            onward.positionals = [container]
            try await ContainerLogs.run(onward, in: session)
        } orService: { service in
            try await ServiceLogs.print(
                [["services", service.id, "logs"]], of: [service.id], LogQuery.items(arguments, now: session.now),
                arguments, session)
        }
    }
}
