import Model

/// Replaces the tasks of a stack.
enum StackRestart: Command {
    static let syntax = Syntax(
        path: ["stack", "restart"],
        summary: "Replace the tasks of a stack, following the update policy of each service",
        positionals: StackServiceEdit.positionals, options: ConvergenceWait.options,
        notes: [
            "Jobs, stopped services and services that are not restarted when they end are left alone. Use 'clusterctl stack start' for stopped ones."
        ])

    static func run(_ given: Arguments, in session: Session) async throws {
        let arguments = try StackFileArguments.naming(given)
        let ids = try await StackServiceEdit.run(arguments, session, verb: "restarted") { spec in
            let runsOnce =
                spec.isJob || spec.group?.role == .before
                || spec.taskTemplate.restartPolicy?.condition == RestartPolicy.Condition.none
            if !runsOnce, !spec.isStopped { spec.taskTemplate.forceUpdate = (spec.taskTemplate.forceUpdate ?? 0) &+ 1 }
        }
        try await ConvergenceWait.run(ids, of: arguments.positionals[0], arguments, in: session)
    }
}
