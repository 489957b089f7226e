import Model

/// Starts the services that `stack stop` has stopped.
enum StackStart: Command {
    static let syntax = Syntax(
        path: ["stack", "start"], summary: "Start the stopped services of a stack",
        positionals: StackServiceEdit.positionals, options: ConvergenceWait.options,
        notes: [
            "All services start at once, with the number of replicas that they had. Finished jobs do not run again."
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let ids = try await StackServiceEdit.run(arguments, session, verb: "started") {
            $0.isStopped = false
        }
        try await ConvergenceWait.run(ids, of: arguments.positionals[0], arguments, in: session)
    }
}
