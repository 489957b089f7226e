import APIClient
import Model
import Stacks

/// Starts the services that `stack stop` has stopped, and wakes a stack that sleeps.
enum StackStart: Command {
    static let syntax = Syntax(
        path: ["stack", "start"], summary: "Start the stopped or sleeping services of a stack",
        positionals: StackServiceEdit.positionals,
        options: [.flag("yes", short: "y", "Do not ask after a failed rollback with data")]
            + ConvergenceWait.options,
        notes: [
            "Stopped services start at once, with the number of replicas that they had. Finished jobs do not run again."
        ])

    static func run(_ given: Arguments, in session: Session) async throws {
        let arguments = try StackFileArguments.naming(given)
        try await arguments.confirmAfterPartialRestore(
            of: arguments.positionals[0], "Start the services with the data as it is?", in: session)
        let ids = try await StackServiceEdit.run(arguments, session, verb: "started", wakes: true) {
            $0.isStopped = false
        }
        let failed = ((try? await session.engine.failedOneTimeServices(in: arguments.positionals[0])) ?? [])
            .filter { ids.contains($0.id) }
        session.console.warn(
            of: failed.map { "\($0.name ?? $0.id) has failed in a release. Only a deployment runs it again" })
        try await ConvergenceWait.run(
            ids.filter { !failed.map(\.id).contains($0) }, of: arguments.positionals[0], arguments, in: session)
    }
}

extension Arguments {
    /// Asks only if a rollback of the stack has failed while it replaced data.
    func confirmAfterPartialRestore(of stack: String, _ question: String, in session: Session) async throws {
        guard let rollback = try await session.engine.releases(of: stack).unfinishedDataRollback else { return }
        session.console.warn(of: [
            "release \(rollback.number) may have restored only a part of the data. '\(rollback.dataRollbackCommand)' repeats it"
        ])
        try await confirm(question, in: session)
    }
}
