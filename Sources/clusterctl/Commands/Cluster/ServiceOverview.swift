import APIClient
import Model

/// The lines of `status` about services, jobs and updates. For services that were read with `status=true`.
struct ServiceOverview {
    /// Those whose tasks run all the time, sorted by name.
    private let services: [Service]
    /// Those whose tasks are meant to end, sorted by name.
    private let jobs: [Service]

    init(_ all: [Service]) {
        let sorted = all.sorted { ($0.name ?? "") < ($1.name ?? "") }
        services = sorted.filter { !$0.isMeantToEnd }
        jobs = sorted.filter(\.isMeantToEnd)
    }

    /// A label and a text each. Those about jobs, updates and sleep are left out if there are none.
    var rows: [[String]] {
        let sleeping = services.count(where: \.isSleeping)
        let idle = [
            Self.names("not fully running", services.filter { $0.lacksTasks && !$0.isWaking }),
            Self.names("waking", services.filter { $0.lacksTasks && $0.isWaking }),
            Self.names("stopped", services.filter(\.spec.isStopped)),
            sleeping == 0 ? nil : "\(sleeping) asleep",
        ].compactMap(\.self)
        let summary = idle.isEmpty ? "all running" : idle.joined(separator: "; ")
        var rows = [["services", services.isEmpty ? "none" : "\(services.count), \(summary)"]]
        if !jobs.isEmpty {
            let troubles = [
                Self.names("last run failed", jobs.filter { $0.lastResult?.state == .failed }),
                Self.names("waiting for tasks to start", jobs.filter { $0.isInRun && $0.lacksTasks }),
            ].compactMap(\.self)
            rows.append([
                "jobs", "\(jobs.count), \(troubles.isEmpty ? "none failed" : troubles.joined(separator: "; "))",
            ])
        }
        return rows + Self.rows("updates", services.compactMap(\.updateText))
            + Self.rows("sleep", services.sleepObstacles)
    }

    private static func rows(_ label: String, _ texts: [String]) -> [[String]] {
        texts.enumerated().map { [$0.offset == 0 ? label : "", $0.element] }
    }

    private static func names(_ what: String, _ services: [Service]) -> String? {
        services.isEmpty ? nil : "\(what): \(services.compactMap(\.name).joined(separator: ", "))"
    }
}

extension Service {
    /// A job, an init service, or a service whose tasks have all completed and are not restarted.
    fileprivate var isMeantToEnd: Bool {
        if spec.runsToCompletion { return true }
        guard spec.mayStayComplete, let status = serviceStatus else { return false }
        return status.runningTasks == 0 && status.completedTasks >= max(1, status.desiredTasks)
    }

    /// Whether the run goes on that `serviceStatus` counts the tasks of.
    fileprivate var isInRun: Bool { jobRuns?.contains { !$0.isOver && $0.cause != .request } ?? false }
}
