import Model
package import Store

/// Keeps the places of containers that no service has for as long as their nodes want them: nothing replaces them.
package enum AttachmentPlan {
    static func plan(_ draft: inout Draft) {
        for task in draft.snapshot.tasks(ofService: ClusterTask.noService) {
            let node = task.nodeID.flatMap { draft.snapshot.get(Node.self, $0) }
            let isGone = node.map { $0.status.hasLeft || $0.isLost(at: draft.now) } ?? true
            if task.status.state.isTerminal || isGone { draft.delete(task: task.id) }
        }
    }

    /// Has others find a container by another name on the networks that it joined.
    package static func rename(
        _ containerID: String, to name: String, onNode nodeID: String, in transaction: inout Transaction
    ) throws {
        for var task in transaction.snapshot.tasks(onNode: nodeID)
        where task.spec.attachment?.containerID == containerID {
            task.serviceName = name
            try transaction.put(task)
        }
    }
}
