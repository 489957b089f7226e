public import Model

extension NodeStatus {
    /// The message of a node that was admitted and has not registered yet.
    static let letIn = "joined"
    /// The message of a node that has not registered with this leader yet.
    static let leaderChanged = "not heard of since the leader changed"
    /// The message of a node whose daemon has announced its stop. It is stored, so that the next leader waits for the node too.
    static let daemonStopped = "clusterd was stopped, its tasks keep running"
    /// The message of a node that sends no heartbeats while its kernel answers probes.
    static let daemonSilent = "clusterd does not respond, but its host does"
    /// The message of a node that has left.
    static let left = "left the cluster"

    private static let messages: [NodeReason: String] = [
        .joined: letIn, .leaderChanged: leaderChanged, .daemonStopped: daemonStopped, .daemonSilent: daemonSilent,
        .left: left,
    ]

    /// Sets the reason together with its message.
    package mutating func note(_ reason: NodeReason?) {
        message = reason.flatMap { Self.messages[$0] }
        self.reason = reason
    }

    /// Whether the node's daemon has announced its stop, and has not registered since.
    package var isStopped: Bool { state == .unknown && reason == .daemonStopped }

    /// Whether the node's daemon is stopped or silent, and the node does not count as down yet.
    package var awaitsDaemon: Bool { isStopped || state == .unknown && reason == .daemonSilent }

    /// Whether the node was ready and is expected back soon: the leader has changed, or its daemon restarts.
    package var isDoubted: Bool { awaitsDaemon || state == .unknown && reason == .leaderChanged }

    /// Whether the node is ready, or was so until the leader changed. A request to it waits for its registration.
    package var mayTakeRequests: Bool { state == .ready || state == .unknown && reason == .leaderChanged }

    /// Whether the node counts as down while its host answers probes, so that its tasks probably still run.
    package var isDownWithLiveHost: Bool { state == .down && reason == .daemonSilent }
}

extension NodeStatus {
    /// Whether the node runs no tasks any more and does not come back.
    public var hasLeft: Bool { state == .down && reason == .left }
}
