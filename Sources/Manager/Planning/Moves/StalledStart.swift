import Model
import Platform
import Scheduler
import Store

/// Finds the tasks that a node with a condition does not start, and that a healthy node could.
enum StalledStart {
    /// How long such a task may make no progress.
    static let limit: Duration = .seconds(30)

    /// When the task is given up; nil if it has started, waits for something else than its node, or cannot leave it.
    static func deadline(of task: ClusterTask, on node: Node, _ groups: ServiceGroups, _ snapshot: Snapshot)
        -> Timestamp?
    {
        guard node.conditions != nil, task.slot != nil, task.status.state >= .assigned,
            !groups.keepsData(task, snapshot)
        else { return nil }
        let isOwed =
            switch task.status.state {
            case .ready: task.desiredState == .running
            // A job whose program may already run must not run twice.
            case .starting: !task.status.awaitsHealth && task.jobIteration == nil
            default: task.status.state < .ready
            }
        return isOwed ? task.updatedAt + limit : nil
    }

    static func hasHealthyNode(for task: ClusterTask, in snapshot: Snapshot) -> Bool {
        var pending = PlacementContext(snapshot).pending(task)
        pending.nodeID = nil
        return snapshot.contains(Node.self) { node in
            node.conditions == nil && Scheduler.objection(to: pending, on: snapshot.load(of: node)) == nil
        }
    }
}
