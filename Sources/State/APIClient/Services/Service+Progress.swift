package import Model
import Platform

/// How far a service and its update have come. For services that were read with `status=true`.
extension Service {
    /// Whether fewer tasks run than should. Tasks that have completed and are not restarted count as done.
    package var lacksTasks: Bool {
        guard let status = serviceStatus, status.runningTasks < status.desiredTasks else { return false }
        return spec.isJob || !spec.mayStayComplete || status.completedTasks < status.desiredTasks - status.runningTasks
    }

    /// Whether its tasks would run if its stack were not asleep.
    package var isSleeping: Bool {
        isAsleep && !spec.isStopped && !spec.runsToCompletion && serviceStatus?.desiredTasks ?? 0 == 0
    }

    /// Whether its update or rollback has stopped, after a failure or for the promotion of canaries.
    package var isPaused: Bool { ["paused", "rollback_paused"].contains(updateStatus?.state ?? "") }

    /// The state of an update or rollback that has not ended, with the next step if it waits for a person. Nil if there is none.
    package var updateText: String? {
        guard let status = updateStatus else { return nil }
        let name = name ?? id
        if status.awaitsPromotion == true {
            return "\(name) waits for its canaries to be promoted. Run 'clusterctl service promote \(name)' or "
                + "'clusterctl service rollback \(name)'"
        }
        switch status.state {
        case "updating": return "\(name) is being updated"
        case "rollback_started": return "\(name) is being rolled back"
        case "paused", "rollback_paused":
            let mayRollBack = status.state == "paused" && previousSpec != nil
            // The rollback of the service alone would run the previous definition of a migration again.
            let mayEnd = spec.isJob || !spec.taskTemplate.wantsRestart(after: .complete)
            let stack = mayEnd && spec.labels?[Label.replicas.name] != nil ? spec.stack : nil
            let command = stack.map { "stack rollback \($0)" } ?? "service rollback \(name)"
            return Terminal.harmless("\(name): \(status.message ?? "paused"). ")
                + "Correct the \(spec.stack == nil ? "settings" : "files and deploy again")"
                + (mayRollBack ? ", or run 'clusterctl \(command)'" : "")
        default: return nil
        }
    }
}

extension Service {
    /// Why deploying the service runs nothing yet; nil if it does.
    package var reasonToWait: String? {
        if spec.isStopped { return "\(name ?? id) is stopped" }
        if isRestored == true { return "\(name ?? id) is restored, and does not run" }
        if isSleeping { return "\(name ?? id) is asleep" }
        if let member = spec.group, member.role == .before {
            return "\(name ?? id) runs before the tasks of \(member.service) start"
        }
        guard spec.isJob, let status = jobStatus, status.iteration.index == 0, status.lastExecution == nil else {
            return nil
        }
        let name = name ?? id
        if let schedule = spec.labels?[Label.schedule.name] { return "\(name) runs on the schedule: \(schedule)" }
        guard spec.labels?[Label.jobParameters.name] != nil else { return nil }
        return "\(name) waits for 'clusterctl job run \(name)'"
    }
}

extension Service {
    /// The latest run of a job that has completed or failed.
    package var lastResult: JobRun? { jobRuns?.first { $0.state == .complete || $0.state == .failed } }
}

extension ServiceSpec {
    /// Whether its tasks are meant to end: it is a job or an init service.
    package var runsToCompletion: Bool { isJob || group?.role == .before }

    /// Whether a task that has completed may stay without a successor. In a stack, that needs no policy: see `ClusterTask.isFinal`.
    package var mayStayComplete: Bool {
        taskTemplate.restartPolicy.map { $0.condition ?? .any != .any } ?? (stack != nil)
    }
}

extension [Service] {
    /// One sentence for each stack that has the label for sleep and cannot sleep, sorted.
    package var sleepObstacles: [String] {
        let sentences = compactMap { service in
            service.sleep?.obstacle.map { Terminal.harmless("\(service.spec.stack ?? "") stays awake: \($0)") }
        }
        return Set(sentences).sorted()
    }
}
