/// What the managers record about a task that has passed its leader check. They use it to choose one leader among several claims.
public struct TaskLeadership: Codable, Sendable, Equatable {
    /// The order of the claims in a service. The highest one is the newest.
    public var term = 0
    /// Raised whenever another task makes a newer claim. The task's claim is then invalid until its node has repeated the check.
    public var challenge = 0
    /// True if the task is asked to hand over without stopping, because its node is drained.
    public var yields: Bool?

    public init() {}

    enum CodingKeys: String, CodingKey {
        case term = "Term"
        case challenge = "Challenge"
        case yields = "Yields"
    }
}

extension ClusterTask {
    /// Whether it runs and passes its leader check, as far as its node has reported. The claim may be outdated.
    public var claimsLeadership: Bool { status.state == .running && status.leaderClaim != nil }

    /// Whether its node has confirmed its claim since the last claim of another task.
    public var hasValidClaim: Bool { claimsLeadership && status.leaderClaim == leadership?.challenge }

    /// The leader among the tasks of one service: the one with the newest valid claim.
    ///
    /// A task on a node that is down leads only if its host still responds, and no task on another node has a valid claim.
    ///
    /// - Parameter status: returns the status of a node by its ID.
    public static func leader(among tasks: [ClusterTask], status: (String) -> NodeStatus?) -> ClusterTask? {
        var best: (task: ClusterTask, rank: (Int, Int, String))?
        for task in tasks where task.hasValidClaim {
            guard let node = task.nodeID.flatMap(status), node.state != .down || node.reason == .daemonSilent
            else { continue }
            let rank = (node.state == .down ? 0 : 1, task.leadership?.term ?? 0, task.id)
            if best.map({ $0.rank < rank }) ?? true { best = (task, rank) }
        }
        return best?.task
    }
}
