import APIClient
import HTTP
import Model
import Platform

/// Shows what led to the end of a task.
enum TaskFailureCommand: Command {
    private static let marks = Array("▁▂▃▄▅▆▇█")

    static let syntax = Syntax(
        path: ["task", "failure"],
        summary: "Show a failed task's last log lines, its memory use, and the changes before it failed",
        positionals: [.init("TASK", "Task ID or ID prefix, or a service for its last failed task")],
        notes: ["The task and its service may have been removed. 'clusterctl timeline' lists the failed tasks."])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let answer = try await session.engine.fetch(
            Fetched<TaskFailure>.self, ["cluster", "tasks", arguments.positionals[0], "failure"])
        switch session.format {
        case .table: session.console.write(text(answer.value, now: session.now))
        case .json: session.console.line(answer.raw.pretty)
        case .template: try session.show([answer.raw])
        }
        for warning in answer.value.warnings ?? [] { session.console.warn("Warning: \(Terminal.harmless(warning))") }
    }

    static func text(_ failure: TaskFailure, now: Timestamp) -> String {
        let time = { (time: Timestamp) in "\(Timestamp(seconds: time.seconds))" }
        let facts: [(String, String?)] = [
            ("Task:", "\(failure.task) (\(failure.taskID.shortened))"),
            ("Node:", failure.node.isEmpty ? nil : failure.node),
            ("Ended:", "\(time(failure.endedAt)) (\(DurationText.ago(failure.endedAt, now: now).firstLowercased))"),
            ("Reason:", failure.reason), ("Exit code:", failure.exitCode.map(String.init)),
            ("Memory limit:", failure.memoryLimit.map(ByteSize.binary)), ("Memory:", memory(of: failure)),
        ]
        func section(_ title: String, _ lines: [(Timestamp, String)]) -> String {
            let rows = lines.map { "  \(time($0))  \(Terminal.harmless($1))\n" }
            return "\n\(title):\n" + (rows.isEmpty ? "  none\n" : rows.joined())
        }
        return FieldList.text(facts.compactMap { name, value in value.map { [name, Terminal.harmless($0)] } })
            + section("Before it exited", failure.changes.map { ($0.time, $0.text) })
            + section("Last lines", failure.lines.map { ($0.time, $0.text ?? "") })
    }

    /// A chart of one line, whose top is the task's limit if it has one.
    private static func memory(of failure: TaskFailure) -> String {
        let values = (failure.memory.series.first?[.memoryBytes] ?? []).map { $0.map { min(max($0, 0), 1e18) } }
        let known = values.compactMap(\.self)
        guard let peak = known.max(), let last = known.last else { return "no measurements" }
        let top = max(peak, Double(failure.memoryLimit ?? 0), 1)
        let chart = values.drop { $0 == nil }.map { value in
            value.map { marks[min(Int($0 / top * Double(marks.count)), marks.count - 1)] } ?? " "
        }
        return "\(String(chart).trimmed) \(ByteSize.binary(Int64(peak))) at most, \(ByteSize.binary(Int64(last))) last "
            + "(one mark per minute)"
    }
}
