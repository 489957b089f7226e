import Model
import Store

/// The task that created a session through the socket in its sandbox.
struct SessionOwner: Sendable, Hashable {
    let taskID: String
    /// The key prefix of the task's stack. It is stored because a session may outlive the record of its task for a moment.
    let prefix: String

    /// Whether the task's node has reported its exit, or the node has left the cluster or was removed.
    ///
    /// Nothing else makes the record of such a task terminal or deletes it: planners do not give up on a task that may hold locks,
    /// however long its node is down. That the task was told to stop, or has a successor, says nothing about its process.
    func hasExited(in snapshot: Snapshot) -> Bool {
        snapshot.read(ClusterTask.self, taskID) { $0.status.state.isTerminal } ?? true
    }
}
