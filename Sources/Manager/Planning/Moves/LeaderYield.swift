import Model
import Store

/// Asks a leader on a drained node to hand over. Its task may stay on that node, because of its volumes or for lack of another place.
enum LeaderYield {
    static func plan(_ service: Service, _ draft: inout Draft) {
        guard service.spec.hasLeaderCheck else { return }
        for var task in draft.tasks(of: service.id, where: { $0.leadership != nil && $0.spec.checks?.handover != nil })
        {
            let isDrained = draft.snapshot.read(Node.self, task.nodeID ?? "", \.isDrained) == true
            // It is asked once for each drain, so that the tasks of two drained nodes do not pass the role back and forth.
            let yields = isDrained && (task.hasValidClaim || task.leadership?.yields == true)
            task.leadership?.yields = yields ? true : nil
            draft.put(task)
        }
    }
}
