import APIClient
import HTTP
import Model
import Platform

/// Brings back the data that a restore has replaced.
enum BackupUndo: Command {
    static let syntax = Syntax(
        path: ["backup", "undo"], summary: "Undo a restore, and go back to the data that it has replaced",
        positionals: [.init("VOLUME", "Undo it only for this volume or directory", .optional)],
        options: BackupArguments.scope + [
            OperationWait.nodeOption, .flag("plan", "Show what would be undone, without changing anything"),
            .flag("yes", short: "y", "Do not ask for confirmation"), .flag("detach", short: "d", "Do not wait"),
        ],
        notes: [
            "Without arguments, it undoes the last restore. After a restore on another node, the tasks go back to their previous node.",
            "The tasks restart. The restored data, with everything written since the restore, is set aside or kept as a snapshot.",
        ],
        examples: [.init("clusterctl backup undo --stack shop", "Undo the last restore of this stack")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let scope = try BackupScope(arguments)
        guard arguments.positionals.isEmpty || scope.title == nil else {
            throw arguments.usage("give only one of VOLUME, --stack and --service")
        }
        func send(isPlan: Bool, restoredAt: Timestamp?) async throws -> [OperationSummary] {
            var request = OperationRequest()
            request.isPlan = isPlan ? true : nil
            let choice = [("volume", arguments.positionals.first), ("restoredAt", restoredAt.map { "\($0.seconds)" })]
            return try await session.engine.fetch(
                [OperationSummary].self, ["cluster", "volume-backups", "undo"],
                query: scope.query + arguments.nodeQuery + choice.filter { $0.1 != nil }, method: .post, json: request)
        }
        let plans = try await send(isPlan: true, restoredAt: nil)
        for plan in plans {
            let time = Timestamp(seconds: plan.restoredAt?.seconds ?? 0)
            session.console.line(Terminal.harmless("\(plan.plan), with the data from before the restore of \(time)"))
            session.console.warn(of: plan.warnings)
        }
        guard !arguments.flag("plan") else { return }
        try await arguments.confirm(
            "Everything written since the restore is set aside. Undo this restore?", in: session)
        let begun = try await send(isPlan: false, restoredAt: plans.first?.restoredAt)
        if !arguments.flag("detach") { try await OperationWait.run(begun, in: session) }
    }
}
