import Model
import Scheduler
import Store

extension Draft {
    /// Raises the need of a service whose task the kernel has killed for memory, before its successor is placed.
    mutating func raiseNeed(afterExitOf task: ClusterTask) {
        guard task.ranOutOfMemory,
            let node = snapshot.read(Node.self, task.nodeID ?? "", \.description.size.memoryBytes)
        else { return }
        var row =
            snapshot.get(LearnedUsage.self, task.serviceID)
            ?? LearnedUsage(id: task.serviceID, createdAt: now, size: .zero)
        let known = row.size.memoryBytes
        let limit = ComputeSize(task.spec.resources?.limits).memoryBytes
        // The task has not had more than its limit, or than its node.
        let most = limit > 0 ? min(limit, node) : node
        let raised = task.exceededMemoryLimit != nil ? most : max(known + known / 2, Need.guess.memoryBytes)
        row.size.memoryBytes = max(known, min(raised, most))
        put(row)
    }
}
