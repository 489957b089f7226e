import APIClient
import HTTP
import Model
import Platform

/// Stops the tasks of a stack and keeps its services.
enum StackStop: Command {
    static let syntax = Syntax(
        path: ["stack", "stop"], summary: "Stop the tasks of a stack, and keep its settings and data",
        positionals: StackServiceEdit.positionals,
        options: [
            .flag("detach", short: "d", "Do not wait for the tasks to stop"),
            .value("timeout", "DURATION", "How long to wait (default 5m)"),
        ],
        notes: [
            "A service stops after those that depend on it, and global services stop last. With --detach, all stop at once.",
            "Scheduled jobs do not run while they are stopped. 'clusterctl stack start' or the next deployment starts the services again.",
        ])

    private static let interval: Duration = .milliseconds(100)

    static func run(_ given: Arguments, in session: Session) async throws {
        let arguments = try StackFileArguments.naming(given)
        let deadline =
            session.time.monotonic + (try ConvergenceWait.timeout(arguments) ?? ConvergenceWatch.defaultTimeout)
        let order = DependentsFirst(stack: arguments.positionals[0], deadline: deadline, session: session)
        let ids = Set(
            try await StackServiceEdit.run(
                arguments, session, verb: "stopped", order: arguments.flag("detach") ? nil : order
            ) {
                $0.isStopped = true
            })
        guard !arguments.flag("detach") else { return }
        var left: ClusterTask?
        try await session.wait(every: interval, within: deadline - session.time.monotonic) {
            let tasks = try await session.engine.fetch([ClusterTask].self, ["tasks"])
            left = tasks.first { ids.contains($0.serviceID) && !$0.status.state.isTerminal }
            return left == nil
        }
        guard let left else { return }
        throw Failure(
            "\(left.shortName(nodes: try await session.engine.nodeNames())) has not stopped yet",
            hint: "Its node may be down. The task stops when the node is back.")
    }
}
