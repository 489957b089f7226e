import APIClient
import HTTP
import Model
import Platform

/// Lists the last runs of a job.
enum JobHistory: Command {
    static let syntax = Syntax(
        path: ["job", "history"],
        summary: "List the last runs of a job with their results, also those that were skipped",
        positionals: [.init("SERVICE", "Job name, ID or ID prefix")],
        options: [.flag("no-trunc", "Do not shorten IDs and messages")],
        notes: [
            "'clusterctl task logs TASK' shows the output of a run while its task is retained. That applies to "
                + "the last 5 tasks of each slot, and to the last 5 runs that were started with 'clusterctl job run'."
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let job = try await session.engine.fetch(
            Fetched<JobSummary>.self, ["cluster", "jobs", arguments.positionals[0]])
        try session.show(listing(job, now: session.now, isTruncated: !arguments.flag("no-trunc")))
    }

    static func listing(_ job: Fetched<JobSummary>, now: Timestamp, isTruncated: Bool) -> Listing {
        let raw = job.raw["Runs"]?.array ?? []
        return Listing(
            [
                "RUN": "Number", "STARTED": "Started", "DURATION": "Duration", "RESULT": "Result",
                "ATTEMPTS": "Attempts", "CAUSE": "Cause", "PARAMETERS": "ParameterText", "TASK": "ID",
                "MESSAGE": "Message",
            ],
            rows: zip(job.value.runs, raw).map { run, object in
                let message = run.message ?? ""
                return .init(
                    cells: [
                        run.state == .skipped ? "-" : "\(run.number)", DurationText.ago(run.startedAt, now: now),
                        JobText.duration(run, now: now), JobText.result(run), run.attempts.map { "\($0)" } ?? "",
                        run.cause.rawValue, JobText.parameters(run),
                        run.taskID.map { isTruncated ? $0.shortened : $0 } ?? "",
                        isTruncated ? Terminal.truncated(message, to: 60) : message,
                    ], object: object, id: "\(run.number)")
            })
    }
}
