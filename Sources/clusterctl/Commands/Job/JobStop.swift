import APIClient
import HTTP

/// Ends a run of a job.
enum JobStop: Command {
    static let syntax = Syntax(
        path: ["job", "stop"], summary: "Stop a run that was started with 'clusterctl job run'",
        positionals: [.init("SERVICE", "Job name, ID or ID prefix"), .init("RUN", "Number of the run")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let (name, number) = (arguments.positionals[0], arguments.positionals[1])
        guard UInt64(number) != nil else { throw arguments.usage("RUN must be the number of a run, not '\(number)'") }
        try await session.engine.call(.delete, ["cluster", "jobs", name, "runs", number])
        session.console.line("\(name) run \(number) stopped")
    }
}
