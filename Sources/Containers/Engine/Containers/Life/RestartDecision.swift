import Platform

/// A restart policy's decision after a container's end. Pure: times are passed in.
///
/// Source: moby, daemon/internal/restartmanager. The delay doubles from start to start, and is short again after a run that lasted.
struct RestartDecision: Equatable {
    static let firstDelay: Duration = .milliseconds(100)
    static let longestDelay: Duration = .seconds(60)
    /// After a run of so long the delay is short again.
    static let steadyRun: Duration = .seconds(10)

    var policy: RestartPolicy
    /// How often the policy has started the container since its user did.
    var restarts = 0
    /// The pause before the last of these starts.
    var formerDelay: Duration?
    var wasStoppedByUser = false

    /// How long to wait before the container is started again; nil if it stays as it is.
    ///
    /// - Parameter ran: how long the container ran; zero for a start that failed.
    func delay(afterExit code: Int32, ran: Duration) -> Duration? {
        guard !wasStoppedByUser, isAllowed(afterExit: code) else { return nil }
        guard let formerDelay, ran < Self.steadyRun else { return Self.firstDelay }
        return Backoff(from: Self.firstDelay, to: Self.longestDelay).pause(following: formerDelay)
    }

    private func isAllowed(afterExit code: Int32) -> Bool {
        switch policy.condition {
        case .no: false
        case .always, .unlessStopped: true
        case .onFailure: code != 0 && (policy.maximumRetries <= 0 || restarts < policy.maximumRetries)
        }
    }

    /// Whether a container that does not run is started because the daemon has started, with its host or alone.
    var startsWithDaemon: Bool {
        switch policy.condition {
        case .no, .onFailure: false
        case .always: true
        case .unlessStopped: !wasStoppedByUser
        }
    }
}
