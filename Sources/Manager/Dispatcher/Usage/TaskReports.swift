package import Model
package import Platform

/// The last results of the report commands of tasks. Only the leader's memory has them, so a changing report causes no Raft write.
package struct TaskReports: Sendable {
    private enum Limits {
        static let tasksPerNode = 2_000
        /// Added to the time in which two runs are due, for a busy node.
        static let grace: Duration = .seconds(10)
    }

    private struct Entry: Sendable {
        let result: Result<TaskReport, TaskReport.Failure>
        let time: Timestamp
    }

    /// The reports by node and task, so that a node can report only for its own tasks.
    private var nodes: [String: [String: Entry]] = [:]

    /// - Parameter run: nil if the task is gone.
    mutating func note(_ run: ReportRun?, of taskID: String, from nodeID: String, at now: Timestamp) {
        nodes[nodeID]?[taskID] = nil
        guard let run, nodes[nodeID]?.count ?? 0 < Limits.tasksPerNode else { return }
        let time = now + .seconds(-max(0, run.ageSeconds))
        nodes[nodeID, default: [:]][taskID] = Entry(result: Self.parse(run, at: now), time: time)
    }

    mutating func forget(_ nodeID: String) { nodes[nodeID] = nil }

    /// The current report of a task, or why it has none. Nil if it has no report command, or its container is not running.
    package func of(_ task: ClusterTask, at now: Timestamp) -> Result<TaskReport, TaskReport.Failure>? {
        guard let command = task.spec.checks?.report, [.starting, .running].contains(task.status.state) else {
            return nil
        }
        guard let entry = nodes[task.nodeID ?? ""]?[task.id] else {
            return .failure(.init("its node has sent no report"))
        }
        let limit = Duration.nanoseconds(command.interval) * 2 + .nanoseconds(command.timeout) + Limits.grace
        // The second condition holds after the leader's clock was set back.
        if now - entry.time > limit || entry.time - now > limit { return .failure(.init("the last report is too old")) }
        return entry.result
    }

    private static func parse(_ run: ReportRun, at now: Timestamp) -> Result<TaskReport, TaskReport.Failure> {
        guard run.hasSucceeded else { return .failure(.init(run.text)) }
        do { return .success(try TaskReport(line: run.text, at: now)) } catch { return .failure(error) }
    }
}
