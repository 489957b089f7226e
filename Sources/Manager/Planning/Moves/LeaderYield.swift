import Model
import Store

/// Asks a leader to hand over while its task keeps running. On a drained node it may stay, because of its volumes or for lack of another
/// place. In a slot that is scaled away it stays until it has handed over, because no other task may be able to take the role without it.
enum LeaderYield {
    /// Call it after scaling.
    static func plan(_ service: Service, _ draft: inout Draft) {
        guard service.spec.hasLeaderCheck else { return }
        for var task in draft.tasks(of: service.id, where: { $0.leadership != nil && $0.spec.checks?.handover != nil })
        {
            let isDrained = draft.snapshot.read(Node.self, task.nodeID ?? "", \.isDrained) == true
            // It is asked once for each drain, so that the tasks of two drained nodes do not pass the role back and forth.
            let leavesNode = isDrained && (task.hasValidClaim || task.leadership?.yields == true)
            let yields = leavesNode || isLastSurplus(task, of: service, draft)
            task.leadership?.yields = yields ? true : nil
            draft.put(task)
        }
    }

    static func canHandOver(_ task: ClusterTask, _ snapshot: Snapshot) -> Bool {
        task.runsAsDesired && task.hasValidClaim && task.spec.checks?.handover != nil
            && snapshot.isUp(task.nodeID ?? "")
    }

    /// Whether the other slots that were scaled away have stopped, so that the role goes to a task that stays.
    private static func isLastSurplus(_ leader: ClusterTask, of service: Service, _ draft: Draft) -> Bool {
        guard let replicas = service.spec.replicas, canHandOver(leader, draft.snapshot) else { return false }
        let others = draft.tasks(of: service.id) { $0.slot != leader.slot }
        let isStopping = others.contains {
            $0.desiredState > .running && $0.status.state.isOnNode && draft.snapshot.isUp($0.nodeID ?? "")
        }
        let slots = Set(others.filter { $0.desiredState <= .running }.map(\.slot))
        return slots.count >= replicas && !isStopping && others.contains(where: \.isServing)
    }
}
