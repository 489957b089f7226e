import APIClient
import HTTP
import Model

/// Starts the tasks of a lost volume on a standby copy.
enum VolumePromote: Command {
    static let syntax = Syntax(
        path: ["volume", "promote"], summary: "Use a standby copy of a volume whose node is lost",
        positionals: [
            .init("VOLUME", "Volume name"),
            .init("NODE", "The node whose copy is used (default the newest)", .optional),
        ],
        options: [
            OperationWait.nodeOption, .flag("yes", short: "y", "Confirm that the old node is off, without a prompt"),
            .flag("empty", "Start the tasks without the volumes that have no copy"),
        ],
        notes: [
            "Writes since the copy was made are lost. If the old node returns, its data is set aside.",
            "Turn the old node off first. Without failover=auto, its tasks keep running while it is only unreachable.",
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var request = OperationRequest(target: arguments.positionals.dropFirst().first)
        (request.allowsEmpty, request.isPlan) = (arguments.flag("empty"), true)
        func send() async throws -> [OperationSummary] {
            try await session.engine.fetch(
                [OperationSummary].self, ["cluster", "volumes", arguments.positionals[0], "promote"],
                query: arguments.nodeQuery,
                method: .post, json: request)
        }
        guard let plan = try await send().first else { return }
        session.console.line(plan.plan)
        try await arguments.confirm(
            "Later writes are lost. Is \(plan.source) turned off, or without the volume?", in: session)
        (request.target, request.isPlan) = (plan.targetID, nil)
        try await OperationWait.run(try await send(), in: session)
    }
}
