import APIClient
import Compose
import Model
import Platform

/// Waits for a service that another one needs, by the conditions of `depends_on`.
struct DependencyWait {
    let engine: EngineClient
    let clock: any TimeSource
    let timeout: Duration
    let report: @Sendable (ReleaseProgress.Line) -> Void

    /// How long the planners may take to create the first task of a service.
    private static let planning: Duration = .seconds(2)
    /// How long a task may wait for its data, for example while the nodes are asked for a folder.
    private static let findingData: Duration = .seconds(30)

    /// Waits until a container of the service has started, healthy or not. A service that cannot start holds up no other.
    func awaitStart(of name: String) async throws {
        var former: Set<String>?
        do {
            try await poll(name) { reading, elapsed in
                guard elapsed < timeout, let reading, reading.service.reasonToWait == nil,
                    reading.service.spec.mode?.replicated?.replicas != 0
                else { return true }
                // Earlier tasks may have had the same settings.
                former = former ?? Set(reading.tasks.filter { $0.desiredState > .running }.map(\.id))
                let statuses = reading.tasks.filter { former?.contains($0.id) == false }.map(\.status)
                if statuses.contains(where: { $0.state >= .running || $0.awaitsHealth }) { return true }
                let patience =
                    statuses.contains { [.awaitsVolume, .awaitsFolderReport].contains($0.reason) }
                    ? Self.findingData : Self.planning
                return elapsed >= patience && statuses.allSatisfy { $0.error != nil }
            }
        } catch is EngineError {}
    }

    /// - Parameter isUpdated: whether this deployment has updated the service.
    /// - Throws: `Failure` if the service does not come to meet the condition.
    func run(for name: String, _ condition: StackService.Condition, isUpdated: Bool, dependent: String) async throws {
        var former: Set<String>?
        try await poll(name) { reading, elapsed in
            guard let reading else { throw Failure("the service \(name) was removed in the meantime") }
            // A rollback has restored a definition that completed earlier.
            if reading.service.isRestored == true { return true }
            let isFirstReading = former == nil
            // What failed before is no news.
            former = former ?? Convergence.ended(reading.tasks)
            let convergence = reading.convergence(former: former ?? [])
            var problem: String?
            if Self.isMet(condition, convergence) {
                // What runs then is not what the dependent service needs.
                guard isUpdated, reading.service.updateStatus?.state == "rollback_completed" else { return true }
                problem = "was rolled back, because new tasks failed"
            }
            if case .stuck(let why) = convergence.verdict { problem = "failed to start: \(why)" }
            if problem == nil, elapsed >= timeout {
                problem = "is not \(Self.word(condition)) after \(DurationText.human(timeout).firstLowercased)"
            }
            if let problem {
                throw Failure(
                    await FailureCause.message(reading, convergence, symptom: problem, engine),
                    hint: ConvergenceFailure.detailsHint(for: name, convergence) + " Correct it and deploy again.")
            }
            if isFirstReading {
                report(.init("\(dependent) waits for \(name) to be \(Self.word(condition))", isProgress: true))
            }
            return false
        }
    }

    /// Reads a service until `isDone` returns true, also through an election. The reading is nil once the service is removed.
    private func poll(_ name: String, until isDone: (ServiceReading?, _ elapsed: Duration) async throws -> Bool)
        async throws
    {
        let id = try await engine.fetch(Service.self, ["services", name]).id
        let start = clock.monotonic
        var intervals = Backoff(from: .milliseconds(20), to: .milliseconds(200))
        while true {
            let elapsed = clock.monotonic - start
            do {
                if try await isDone(ServiceReading.load([id], engine)[id], elapsed) { return }
            } catch let error as EngineError where error.isWithoutLeader && elapsed < timeout {}
            try await clock.pause(for: intervals.next())
        }
    }

    static func isMet(_ condition: StackService.Condition, _ convergence: Convergence) -> Bool {
        switch condition {
        case .started: true
        // A task runs when its first health check has succeeded.
        case .healthy: convergence.verdict == .converged
        case .completed:
            convergence.verdict == .converged && convergence.lines.allSatisfy { $0.state == .complete }
        }
    }

    private static func word(_ condition: StackService.Condition) -> String {
        condition == .completed ? "complete" : "healthy"
    }
}
