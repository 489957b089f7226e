import Compose
import Model
import Platform

/// Waits for the services that another one depends on, by the conditions of `depends_on`.
enum DependencyWait {
    private static let interval: Duration = .milliseconds(200)

    /// - Parameter updated: the names of the services that this deployment has updated.
    /// - Throws: `Failure` where one of them does not come to what is waited for.
    static func run(
        for service: StackService, in stack: Stack, updated: Set<String>, _ arguments: Arguments, _ session: Session
    ) async throws {
        for (key, condition) in service.dependencies.sorted(by: { $0.key < $1.key }) where condition != .started {
            guard let name = stack.services.first(where: { $0.key == key })?.spec.name else { continue }
            try await wait(
                for: name, condition, isUpdated: updated.contains(name), service.spec.name ?? "", arguments, session)
        }
    }

    /// Waits for one service.
    static func wait(
        for name: String, _ condition: StackService.Condition, isUpdated: Bool, _ dependent: String,
        _ arguments: Arguments, _ session: Session
    ) async throws {
        let timeout = Duration.nanoseconds(try arguments.nanoseconds("timeout") ?? 300_000_000_000)
        let id = try await session.engine.fetch(Service.self, ["services", name]).id
        let start = ContinuousClock.now
        var isTold = false
        var former: Set<String>?
        while true {
            let answer: (Service, [ClusterTask], [String: String])
            do {
                answer = try await ConvergenceWait.read(id, session)
            } catch let error as EngineError where error.isWithoutLeader && ContinuousClock.now - start < timeout {
                try await Task.sleep(for: interval)
                continue
            }
            let (service, tasks, nodes) = answer
            // What failed before is no news.
            former = former ?? Convergence.ended(tasks)
            let convergence = Convergence(service: service, tasks: tasks, nodes: nodes, former: former ?? [])
            var problem: String?
            if isMet(condition, convergence) {
                // What runs then is not what the dependent service needs.
                guard isUpdated, service.updateStatus?.state == "rollback_completed" else { return }
                problem = "it was rolled back, because new tasks failed"
            }
            if case .stuck(let why) = convergence.verdict { problem = why }
            if problem == nil, ContinuousClock.now - start >= timeout {
                problem = "it is not \(word(condition)) after \(DurationText.human(timeout).firstLowercased)"
            }
            if let problem {
                let log = await LastWords.of(convergence, session)
                throw Failure(
                    "\(dependent) does not start, because it depends on \(name): \(problem)\(log)",
                    hint: "Run 'clusterctl service logs \(name)' for details. Correct it and deploy again.")
            }
            if !isTold, !arguments.flag("quiet") {
                session.console.line("\(dependent) waits for \(name) to be \(word(condition))")
                isTold = true
            }
            try await Task.sleep(for: interval)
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
