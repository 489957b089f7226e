package import Model
import Platform

extension RestartPolicy {
    /// Whether a task that is over, or has to leave its node, gets a successor.
    ///
    /// Counted as of the task's end, so that the answer stays the same however much later it is asked.
    package static func wantsReplacement(of task: ClusterTask, in service: Service) -> Bool {
        if service.spec.isJob {
            if task.status.state == .complete { return false }
            // Whoever took the task from its node did not do its work.
            if !hasEnded(task) { return true }
        }
        let spec = service.spec.taskTemplate
        if task.isFinal == true, spec.restartPolicy == nil { return false }
        return spec.wantsRestart(after: task.status.state)
            && (!hasEnded(task) || spec.hasAttemptsLeft(after: task.restartedAt ?? [], at: task.status.timestamp))
    }

    /// Whether the task ended of itself, as opposed to having been told to stop or lost with its node, which may say so after its restart.
    package static func hasEnded(_ task: ClusterTask) -> Bool {
        switch task.status.state {
        case .failed: task.status.reason != .lost
        case .complete, .rejected: true
        default: false
        }
    }

    /// The restarts that the successor of an ended task remembers.
    static func restarts(after task: ClusterTask, in service: Service, at now: Timestamp) -> [Timestamp]? {
        guard let most = service.spec.taskTemplate.restartPolicy?.maxAttempts, most > 0 else { return nil }
        let kept = ((task.restartedAt ?? []) + [now]).suffix(Int(min(most, UInt64(rememberedRestarts))))
        return Array(kept)
    }

    /// How long a successor waits. See `TaskSpec.restartDelay(after:)`.
    package static func delay(in service: Service, after quickEnds: Int?) -> Duration {
        service.spec.taskTemplate.restartDelay(after: quickEnds ?? 0)
    }

    /// The delay after a copy of data has failed. Each attempt stops the other writers, so a shorter delay of the service does not count.
    static func delayOfCopy(in service: Service, after quickEnds: Int?) -> Duration {
        var spec = service.spec.taskTemplate
        spec.restartPolicy = nil
        return max(spec.restartDelay(after: quickEnds ?? 0), delay(in: service, after: quickEnds))
    }

    /// Whether the task ended within a minute after it could start.
    package static func endedSoon(_ task: ClusterTask) -> Bool {
        task.status.timestamp - max(task.createdAt, task.notBefore ?? task.createdAt) < RestartPolicy.quickEnd
    }
}
