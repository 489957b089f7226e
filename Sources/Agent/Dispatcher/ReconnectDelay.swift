internal import Model

/// How long an agent waits before it looks for a manager again.
package enum ReconnectDelay {
    /// While another leader may be elected, shorter than a new leader waits for the next agent before it places
    /// (docs/design/planning.md).
    private static let steps: [Duration] =
        [.milliseconds(50), .milliseconds(100)] + Array(repeating: .milliseconds(250), count: 6)
        + [.milliseconds(500), .milliseconds(500), .seconds(1)]
    private static let longestSpread: Duration = .seconds(15)

    /// - Parameter attempts: how many have failed since the last registration.
    package static func after(attempts: Int) -> Duration { steps[min(attempts, steps.count - 1)] }

    /// The time over which agents return after the leader closed their connections, which all of them notice at once. It is zero
    /// with the usual heartbeat period. The period grows with the number of nodes, and the spread is 12 s with 10,000: about as long
    /// as a leader needs for their handshakes. A node that waits so long is not down yet.
    package static func spread(heartbeat: Duration) -> Duration {
        min(max(.zero, (heartbeat - DispatchLimits.heartbeatPeriod) * 1.5), longestSpread)
    }
}
