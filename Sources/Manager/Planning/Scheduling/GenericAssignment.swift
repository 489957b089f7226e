import Model
import Store

/// Which of a node's GPUs and the like a task gets.
enum GenericAssignment {
    /// Resources for the task that no other task has, as many as it reserves. Nil if it reserves none.
    static func choose(for task: ClusterTask, on nodeID: String, in snapshot: Snapshot) -> [GenericResource]? {
        let wanted = (task.spec.resources?.reservations?.genericResources ?? []).filter { $0.count > 0 }
        guard !wanted.isEmpty else { return nil }
        let present = snapshot.get(Node.self, nodeID)?.description.resources.genericResources ?? []
        let held = Set(
            snapshot.tasks(onNode: nodeID)
                .filter { !$0.status.state.isTerminal && $0.id != task.id && $0.id != task.replaces }
                .flatMap { $0.genericResources ?? [] })
        return wanted.flatMap { resource -> [GenericResource] in
            let named = present.filter { $0.named != nil && $0.kind == resource.kind && !held.contains($0) }
            // What has no names is only counted.
            return named.isEmpty ? [resource] : Array(named.prefix(Int(clamping: resource.count)))
        }
    }
}
