import Model
import Store

/// The task that created a session through the socket in its sandbox.
struct SessionOwner: Sendable, Hashable {
    /// What the leader knows about the task's process.
    enum Fate {
        /// It may be running. That its node is down, that it was told to stop or that it has a successor changes nothing.
        case alive
        /// Its node has reported its exit.
        case exited
        /// Its node has left the cluster or was removed, and will report nothing.
        case abandoned
    }

    let taskID: String
    let nodeID: String
    /// The key prefix of the task's stack: `KeyOwner.prefix`.
    let prefix: String

    /// Planners keep the record of a task with the discovery API until its node reports its exit or is gone, however long that node
    /// is down. So a missing record on a member means that the task has exited.
    func fate(in snapshot: Snapshot) -> Fate {
        guard let state = snapshot.read(ClusterTask.self, taskID, \.status.state) else {
            return snapshot.read(Node.self, nodeID, \.status.reason).map { $0 != .left } == true ? .exited : .abandoned
        }
        return state == .orphaned ? .abandoned : state.isTerminal ? .exited : .alive
    }
}

extension SessionOwner {
    init(_ task: TaskCaller) { self.init(taskID: task.taskID, nodeID: task.nodeID, prefix: task.owner.prefix) }
}
