import APIClient
import HTTP
import Model
import Platform

/// Starts a run of a job.
enum JobStart: Command {
    static let syntax = Syntax(
        path: ["job", "run"], summary: "Start a run of a job, with its own variables",
        positionals: [
            .init("SERVICE", "Job name, ID or ID prefix"), .init("KEY=VALUE", "Variable for this run", .any),
        ],
        options: [
            .flag("wait", short: "w", "Wait until the run is over. The exit status is 0 if all its tasks completed"),
            .value("timeout", "DURATION", "How long to wait (default unlimited)"),
            .value(
                "key", "KEY",
                "Idempotency key: if a run in the job's history has it, report that run and start no new one"),
            .flag("quiet", short: "q", "Print only the number of the run"),
        ],
        notes: [
            "These runs can overlap with each other and with scheduled runs. "
                + "The variable MARTLET_RUN_ID identifies the run.",
            "If it is unknown whether the run has started, the exit status is 69, and the error names the --key "
                + "with which the command is safe to repeat.",
        ],
        examples: [.init("clusterctl job run import DATE=yesterday --wait", "Run a job for one day and wait for it")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let name = arguments.positionals[0]
        let limit = try arguments.nanoseconds("timeout").map { Duration.nanoseconds($0) }
        let request = RunRequest(job: name, parameters: try parameters(arguments), key: arguments.value("key"))
        let begun = try await request.send(session)
        let news = begun.isNew == false ? "was started earlier" : "started"
        session.console.line(arguments.flag("quiet") ? "\(begun.number)" : "\(name) run \(begun.number) \(news)")
        guard arguments.flag("wait") else { return }
        let run = try await wait(for: begun.number, of: name, limit, session)
        guard run.state != .complete else {
            guard !arguments.flag("quiet") else { return }
            return session.console.line(
                "\(name) run \(run.number) completed in \(JobText.duration(run, now: session.now))")
        }
        var message = "\(name) run \(run.number) \(run.state == .stopped ? "was stopped" : "failed")"
        if let attempts = run.attempts, attempts > 1 { message += " after \(attempts) attempts" }
        if let reason = run.message { message += ": \(Terminal.harmless(reason))" }
        if let task = run.taskID {
            let lines = await LastWords.of(task, session.engine)
            if !lines.isEmpty { message += "\nLast lines of its log:" + lines.map { "\n  | \($0)" }.joined() }
        }
        throw Failure(message, hint: "Run 'clusterctl job history \(name)' for its tasks.")
    }

    private static func parameters(_ arguments: Arguments) throws(UsageError) -> [String: String] {
        var parameters: [String: String] = [:]
        for word in arguments.positionals.dropFirst() {
            let (key, value) = word.cut(byte: "=")
            guard !key.isEmpty, let value else { throw arguments.usage("'\(word)' must be KEY=VALUE") }
            guard parameters.updateValue(String(value), forKey: String(key)) == nil else {
                throw arguments.usage("\(key) is given twice")
            }
        }
        return parameters
    }

    private static func wait(
        for number: UInt64, of name: String, _ limit: Duration?, _ session: Session
    ) async throws -> JobRun {
        var ended: JobRun?
        try await session.wait(every: .milliseconds(50), upTo: .seconds(1), within: limit) {
            let job = try await session.engine.fetch(JobSummary.self, ["cluster", "jobs", name])
            guard let run = job.runs.first(where: { $0.number == number && $0.state != .skipped }) else {
                throw Failure("run \(number) of \(name) is not in its history any more")
            }
            if run.isOver { ended = run }
            return run.isOver
        } onTransientError: {
        }
        if let ended { return ended }
        throw Failure(
            "run \(number) of \(name) is still running after \(DurationText.human(limit ?? .zero).firstLowercased)",
            hint: "Run 'clusterctl job stop \(name) \(number)' to stop it.")
    }
}
