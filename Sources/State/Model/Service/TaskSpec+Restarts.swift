public import Platform

extension RestartPolicy {
    /// The pause before a restart, unless the user has chosen one.
    public static let usualDelay: Duration = .seconds(5)
    /// A task that ends earlier than this after its start has not done its work.
    public static let quickEnd: Duration = .seconds(60)
    /// So many restarts come after the usual delay. Then it doubles with each.
    public static let plainRestarts = 5
    public static let longestDelay: Duration = .seconds(300)
    /// The most restarts that are remembered for a policy that counts them.
    public static let rememberedRestarts = 100
}

/// The restart policy, as the managers and a node without a manager follow it.
extension TaskSpec {
    /// Whether the policy's condition asks for a restart of a task in this state.
    public func wantsRestart(after state: TaskState) -> Bool {
        switch restartPolicy?.condition ?? .any {
        case .none: false
        case .onFailure: state != .complete
        case .any: true
        }
    }

    /// Whether the policy allows one more attempt after an end at this time.
    public func hasAttemptsLeft(after restarts: [Timestamp], at end: Timestamp) -> Bool {
        guard let most = restartPolicy?.maxAttempts, most > 0 else { return true }
        guard let window = restartPolicy?.window, window > 0 else { return restarts.count < most }
        return restarts.count { $0 >= end + .nanoseconds(-window) } < most
    }

    /// The pause before a restart. A task that ends again and again soon after its start is tried less and less often, unless its user
    /// has chosen the pause.
    ///
    /// - Parameter quickEnds: the number of such ends in a row.
    public func restartDelay(after quickEnds: Int) -> Duration {
        if let delay = restartPolicy?.delay { return .nanoseconds(max(0, delay)) }
        let doublings = min(max(0, quickEnds - RestartPolicy.plainRestarts), 16)
        return min(RestartPolicy.usualDelay * (1 << doublings), RestartPolicy.longestDelay)
    }
}

/// The end of one-time work, which neither a rollback nor `stack restart` repeats.
extension ClusterTask {
    /// Whether the task has ended by itself with status 0, and is not restarted.
    package var hasDoneItsWork: Bool {
        status.state == .complete && status.reason != .stopped
            && (isFinal == true || !spec.wantsRestart(after: .complete))
    }

    /// Whether the task has done its work, or has ended in another way and gets no further attempt.
    package var isFinished: Bool {
        hasDoneItsWork || status.state.isTerminal && (isFinal == true || !spec.wantsRestart(after: .failed))
    }
}
