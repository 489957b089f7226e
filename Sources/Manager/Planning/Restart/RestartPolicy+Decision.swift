internal import Model
internal import Platform

extension RestartPolicy {
    /// The most restarts that are remembered for a policy that counts them.
    private static let rememberedRestarts = 100

    /// Whether a task that is over, or has to leave its node, gets a successor.
    ///
    /// Counted as of the task's end, so that the answer stays the same however much later it is asked.
    static func wantsReplacement(of task: ClusterTask, in service: Service) -> Bool {
        if service.spec.isJob {
            if task.status.state == .complete { return false }
            // Whoever took the task from its node did not do its work.
            if !hasEnded(task) { return true }
        }
        let policy = service.spec.taskTemplate.restartPolicy
        switch policy?.condition ?? .any {
        case .none: return false
        case .onFailure: if task.status.state == .complete { return false }
        case .any: break
        }
        guard hasEnded(task), let most = policy?.maxAttempts, most > 0 else { return true }
        var restarts = task.restartedAt ?? []
        if let window = policy?.window, window > 0 {
            let start = task.status.timestamp + .nanoseconds(-window)
            restarts = restarts.filter { $0 >= start }
        }
        return restarts.count < most
    }

    /// Whether the task ended of itself, as opposed to having been told to stop or lost with its node, which may say so after its restart.
    static func hasEnded(_ task: ClusterTask) -> Bool {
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

    /// How long a successor waits. What ends again and again soon after its start is tried less and less often, unless its user has
    /// said how long the pause is.
    ///
    /// - Parameter quickEnds: how many tasks before it ended so, one after the other.
    static func delay(in service: Service, after quickEnds: Int?) -> Duration {
        if let delay = service.spec.taskTemplate.restartPolicy?.delay { return .nanoseconds(max(0, delay)) }
        let doublings = min(max(0, (quickEnds ?? 0) - Defaults.plainRestarts), 16)
        return min(Defaults.restartDelay * (1 << doublings), Defaults.longestRestartDelay)
    }

    /// Whether the task ended within a minute after it could start.
    static func endedSoon(_ task: ClusterTask) -> Bool {
        task.status.timestamp - max(task.createdAt, task.notBefore ?? task.createdAt) < Defaults.quickEnd
    }
}
