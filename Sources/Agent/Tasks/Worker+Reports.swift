import Engine
import Model
import Platform

/// Runs the report commands of tasks, and sends their results to the leader. They are no part of the stored status.
extension Worker {
    /// Bytes of a command's output, including its errors.
    private static let reportOutputLimit = 16 << 10

    /// Returns when the container has exited.
    func repeatReport(_ report: TaskChecks.Report, of taskID: String) async {
        let restarts = machines[taskID]?.restarts.count
        while let machine = machines[taskID], machine.isRunning, machine.restarts.count == restarts {
            let run = await runReport(report, in: machine.task.containerID)
            guard let current = machines[taskID], current.restarts.count == restarts else { return }
            reportRuns[taskID] = (run, loop.time.monotonic)
            noteReportChange(of: taskID)
            guard (try? await loop.time.pause(for: .nanoseconds(report.interval))) != nil else { return }
        }
    }

    /// Sends the last result of each task, and then each new one, until the session ends.
    func sendReports(over connection: any DispatcherConnection) async throws {
        let changes = Signal()
        reportChanges = changes
        unsentReports = Set(reportRuns.keys)
        changes.wake()
        for await _ in changes.wakes {
            let taskIDs = unsentReports.sorted()
            unsentReports = []
            for taskID in taskIDs {
                let run = reportRuns[taskID].map { last -> ReportRun in
                    var run = last.run
                    run.ageSeconds = (loop.time.monotonic - last.end).components.seconds
                    return run
                }
                try await connection.send(.taskReport(taskID: taskID, run: run))
            }
        }
        throw CancellationError()
    }

    func forgetReport(of taskID: String) {
        if reportRuns.removeValue(forKey: taskID) != nil { noteReportChange(of: taskID) }
    }

    private func noteReportChange(of taskID: String) {
        unsentReports.insert(taskID)
        reportChanges.wake()
    }

    private func runReport(_ report: TaskChecks.Report, in containerID: String) async -> ReportRun {
        do {
            let result = try await engine.run(
                ExecSpecification(report.command), in: containerID, timeout: .nanoseconds(report.timeout),
                outputLimit: Self.reportOutputLimit + 1)
            return Self.reportRun(from: result)
        } catch { return ReportRun(hasSucceeded: false, text: "the command cannot be started: \(error)") }
    }

    static func reportRun(from result: ContainerEngine.CommandResult) -> ReportRun {
        guard !result.isTimedOut else { return ReportRun(hasSucceeded: false, text: "the command has timed out") }
        // The last line is lost, and an earlier one must not pass for it.
        guard result.output.count <= reportOutputLimit else {
            return ReportRun(hasSucceeded: false, text: "the command prints more than \(reportOutputLimit) bytes")
        }
        let line = String(String(decoding: result.output, as: UTF8.self).trimmed.lines.last ?? "")
        guard result.exitCode != 0 else { return ReportRun(hasSucceeded: true, text: line) }
        return ReportRun(
            hasSucceeded: false, text: "exit status \(result.exitCode)" + (line.isEmpty ? "" : ": \(line)"))
    }
}
