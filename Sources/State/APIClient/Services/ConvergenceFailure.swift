import HTTP
package import Model
import Platform

/// Explains why the tasks of a service do not run.
package enum ConvergenceFailure {
    /// The failure in words, with the last lines that a task of the first place that failed wrote.
    package static func make(
        _ service: Service, _ convergence: Convergence, _ what: String, isRollback: Bool,
        _ engine: EngineClient
    ) async -> Failure {
        var failure = make(
            service, convergence, what,
            serving: await formerReplicas(of: service, besides: convergence, engine)
                .count { $0.status.state == .running },
            isRollback: isRollback)
        failure.message += await objections(to: service, convergence, engine)
        if !isRollback, service.updateStatus?.state == "rollback_completed", convergence.verdict == .converged {
            failure.message += await causeOfRollback(of: service, engine)
        }
        failure.message += await LastWords.of(convergence, engine)
        return failure
    }

    /// A line about the last failed task of the version that was taken back; empty if the managers have none.
    private static func causeOfRollback(of service: Service, _ engine: EngineClient) async -> String {
        guard let task = await lastRolledBackTask(of: service, engine) else { return "" }
        return "\nThe new task \(task.id.shortened) failed: \(task.trouble)"
            + (await LastWords.paragraph(of: task.id, engine))
    }

    /// The last failed task that has other settings than the service.
    static func lastRolledBackTask(of service: Service, _ engine: EngineClient) async -> ClusterTask? {
        let filters = EngineClient.filters(["service": [service.id], "_up-to-date": ["false"]])
        let tasks = (try? await engine.fetch([ClusterTask].self, ["tasks"], query: [filters])) ?? []
        return tasks.filter { Convergence.failures.contains($0.status.state) }.max { $0.createdAt < $1.createdAt }
    }

    /// Asks the managers why a global service has no task; empty for any other service.
    static func objections(to service: Service, _ convergence: Convergence, _ engine: EngineClient) async -> String {
        // Managers of the first release explain nothing.
        guard convergence.isGlobal, convergence.lines.isEmpty,
            let report = try? await engine.fetch(PlacementReport.self, ["cluster", "explain", service.id])
        else { return "" }
        return objections(report)
    }

    /// Why no node takes a global service; empty if one does.
    package static func objections(_ report: PlacementReport) -> String {
        guard !report.nodes.isEmpty, report.nodes.allSatisfy({ $0.rank == nil }) else { return "" }
        let shown = report.nodes.prefix(10)
        let lines = shown.map { "\n  " + Terminal.harmless("\($0.node): \($0.reasons.joined(separator: "; "))") }
        let rest = report.nodes.count - shown.count
        return "\nNo node can run its tasks:" + lines.joined() + (rest > 0 ? "\n  and \(rest) more" : "")
    }

    /// Tasks of earlier settings that are to run on.
    package static func formerReplicas(
        of service: Service, besides convergence: Convergence, _ engine: EngineClient
    ) async -> [ClusterTask] {
        let filters = EngineClient.filters(["service": [service.id], "desired-state": ["running"]])
        let tasks = try? await engine.fetch([ClusterTask].self, ["tasks"], query: [filters])
        let present = Set(convergence.lines.map(\.taskID))
        return tasks?.filter { !present.contains($0.id) } ?? []
    }

    /// - Parameters:
    ///   - serving: tasks of the previous settings that still run.
    ///   - stack: the stack to roll back as a whole. The rollback of one service could repeat an earlier migration.
    package static func make(
        _ service: Service, _ convergence: Convergence, _ what: String, serving: Int = 0, isRollback: Bool = false,
        releaseOf stack: String? = nil
    ) -> Failure {
        let name = service.name ?? service.id
        var message = "\(name) \(what)\n\(ConvergenceView.summary(convergence))"
        if serving > 0 { message += ", \(serving) with the previous settings still running" }
        for line in convergence.lines.filter({ !$0.isDone }).prefix(10) {
            message +=
                "\n  " + ConvergenceView.text(line, withReason: !line.isRejection || !message.contains(line.reason))
        }
        if convergence.lines.isEmpty { message += ", no tasks created yet" }
        let step = nextStep(service, convergence, isRollback: isRollback, stack)
        return Failure(message, hint: detailsHint(for: name, convergence) + "\n" + step)
    }

    /// The commands that show more about a failure. Tasks that their nodes have rejected have no log.
    package static func detailsHint(for name: String, _ convergence: Convergence) -> String {
        let open = convergence.lines.filter { !$0.isDone }
        let logs = !open.isEmpty && open.allSatisfy(\.isRejection) ? "" : " or 'clusterctl service logs \(name)'"
        return "Run 'clusterctl service ps \(name) --all --no-trunc'\(logs) for details."
    }

    private static func nextStep(_ service: Service, _ convergence: Convergence, isRollback: Bool, _ stack: String?)
        -> String
    {
        let name = service.name ?? service.id
        if convergence.keepsExiting, service.spec.stack != nil {
            return "If the command is meant to exit, set 'restart: \"no\"' in the Compose file, "
                + "or 'condition: none' if it has a restart_policy."
        }
        if convergence.keepsExiting {
            return "If the command is meant to exit, run it with '--restart-condition none'."
        }
        if !isRollback, service.previousSpec != nil, service.updateStatus?.state != "rollback_completed" {
            let command = stack.map { "stack rollback \($0)" } ?? "service rollback \(name)"
            return "Run 'clusterctl \(command)' to return to the previous settings."
        }
        if service.updateStatus?.state == "rollback_completed" {
            return "The service runs with its previous settings. Correct the new ones and update it again."
        }
        if service.spec.stack != nil { return "Correct the files and deploy again." }
        return "The service still exists. Run 'clusterctl service rm \(name)' to remove it."
    }
}
