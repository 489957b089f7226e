internal import Model

extension NodeStatus {
    /// Of a node that was let in and has not registered yet.
    static let letIn = "joined"
    /// Of a node that has not registered with this leader yet.
    static let leaderChanged = "not heard of since the leader changed"
    /// The message of a node whose daemon has announced its stop. It is stored, so that the next leader waits for the node too.
    static let daemonStopped = "clusterd was stopped, its tasks keep running"

    /// Whether the node's daemon has announced its stop, and has not registered since.
    var isStopped: Bool { state == .unknown && message == Self.daemonStopped }

    /// Whether the node was ready and is expected back soon: the leader has changed, or its daemon restarts.
    var isDoubted: Bool { isStopped || state == .unknown && message == Self.leaderChanged }
}
