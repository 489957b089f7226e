import HTTP
package import Model
import Platform

/// Says in one line why a service of a stack does not run, such as `migrate exited with status 1`. The log of the task follows.
package enum FailureCause {
    /// - Parameter symptom: what the wait has seen, as the rest of a sentence: `is not healthy after 5 minutes`. It is used if no task
    ///   says more.
    package static func message(
        _ reading: ServiceReading, _ convergence: Convergence, symptom: String, _ engine: EngineClient
    ) async -> String {
        let service = reading.service
        if convergence.verdict == .converged, service.updateStatus?.state == "rollback_completed" {
            let name = service.spec.nameInStack
            guard let failed = await ConvergenceFailure.lastRolledBackTask(of: service, engine) else {
                return "\(name) \(symptom)"
            }
            return sentence(about: failed, as: name, during: ", and was rolled back")
                + (await LastWords.paragraph(of: failed.id, engine))
        }
        let (line, taskID) = cause(reading, convergence, symptom: symptom)
        guard let taskID else { return line + (await ConvergenceFailure.objections(to: service, convergence, engine)) }
        return line + (await LastWords.paragraph(of: taskID, engine))
    }

    /// The line, and the task whose log explains it.
    static func cause(_ reading: ServiceReading, _ convergence: Convergence, symptom: String)
        -> (line: String, taskID: String?)
    {
        let (service, name) = (reading.service, reading.service.spec.nameInStack)
        let open = convergence.lines.filter { !$0.isDone }
        let task = { (id: String?) in reading.tasks.first { $0.id == id } }
        let explain = { (failed: FirstStart) -> (String, String?) in
            guard let first = task(failed.taskID), first.status.state == .failed, first.status.reason != .lost else {
                return (failed.problem(of: name), failed.taskID)
            }
            return (sentence(about: first, as: name, during: " during its first start"), first.id)
        }
        if let failed = open.lazy.compactMap(\.failedFirstStart).first { return explain(failed) }
        if convergence.keepsExiting {
            let last = reading.tasks.filter { $0.status.state == .complete }.max { $0.createdAt < $1.createdAt }
            return ("\(name) exited with status 0, and its command does not keep running", last?.id)
        }
        if service.hasTimedOut { return ("\(name) has reached the time limit of its run", open.first?.taskID) }
        var failedID = open.lazy.compactMap { $0.hasFailed ? $0.taskID : $0.failedTaskID }.first
        if service.isPaused {
            // Its successor may be running at this moment, and a deployment may have begun to wait only after the pause.
            let since = service.updateStatus?.startedAt ?? .zero
            let failed = reading.tasks.filter {
                Convergence.failures.contains($0.status.state) && $0.createdAt >= since
            }
            failedID = failedID ?? failed.max { $0.createdAt < $1.createdAt }?.id
            guard failedID != nil else { return ("\(name): \(service.updateStatus?.message ?? symptom)", nil) }
        } else if convergence.verdict == .converging,
            let waiting = open.first(where: { !$0.hasFailed && !$0.isReasonOfEarlierTask && !$0.reason.isEmpty })
        {
            return ("\(name) \(symptom): \(waiting.reason)", waiting.state >= .starting ? waiting.taskID : nil)
        }
        if let failed = task(failedID) {
            return failed.failedFirstStart.map(explain) ?? (sentence(about: failed, as: name), failed.id)
        }
        return ("\(name) \(symptom)", (open.isEmpty ? convergence.lines : open).first { $0.state >= .starting }?.taskID)
    }

    /// How a task has failed, with `name` as the subject.
    package static func sentence(about task: ClusterTask, as name: String, during: String = "") -> String {
        let (status, code) = (task.status, task.status.containerStatus?.exitCode)
        if let check = status.failedCheck { return "\(name) failed its health check\(during): \(check)" }
        if status.reason == .outOfMemory { return "\(name) ran out of memory\(during)" }
        if status.reason == .exited, let code { return "\(name) exited with status \(code)\(during)" }
        let error = task.trouble.after(bytes: "task: ").map(String.init) ?? task.trouble
        return "\(name) \(code == nil ? "could not be started" : "failed")\(during)"
            + (error.isEmpty ? "" : ": \(error)")
    }
}
