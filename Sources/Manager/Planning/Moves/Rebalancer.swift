package import Model
import Platform
package import Store

/// Begins the moves of a `Rebalance` one at a time, and records how they end. `MovePlanner` stops the old tasks. Every step is in the state,
/// so that the next leader goes on and moves nothing twice.
package enum Rebalancer {
    enum Limits {
        /// From its start until the new task runs.
        static let move: Duration = .seconds(600)
    }

    /// Whether tasks of the service may run twice for a moment, and are not being changed.
    package static func mayMove(_ service: Service) -> Bool {
        service.spec.replicas != nil && service.spec.group == nil && !service.spec.waitsForLostNode
            && service.serving == nil && service.spec.labels?[Label.rebalance.name] != "false"
            && ["", UpdateState.completed, UpdateState.rollbackCompleted].contains(service.updateStatus?.state ?? "")
    }

    /// Whether the task may give its place to one on another node. Its data would not follow it.
    package static func mayMove(_ task: ClusterTask, of service: Service, in snapshot: Snapshot) -> Bool {
        task.status.state == .running && task.desiredState == .running && !task.spec.hasLocalVolume
            && task.boundVolumes == nil
            && snapshot.read(Node.self, task.nodeID ?? "") { $0.status.state != .down && !$0.isDrained } == true
            && Succession.origin(of: task, in: snapshot) == nil
            && !TaskFactory.isDirty(task, in: service, snapshot)
            && !snapshot.tasks(onNode: task.nodeID ?? "").contains {
                $0.mainTask?.id == task.id && $0.spec.hasLocalVolume
            }
    }

    package static func plan(_ draft: inout Draft) {
        guard var rebalance = draft.snapshot.get(Rebalance.self, Rebalance.onlyID),
            let index = rebalance.moves.firstIndex(where: { !$0.isOver })
        else { return }
        advance(&rebalance, from: index, &draft)
    }

    private static func advance(_ rebalance: inout Rebalance, from first: Int, _ draft: inout Draft) {
        for index in rebalance.moves.indices[first...] where !rebalance.moves[index].isOver {
            var move = rebalance.moves[index]
            let successor = move.state == .planned ? begin(&move, &draft) : proceed(&move, &draft)
            rebalance.moves[index] = move
            if move.state == .failed {
                // What one task of a service cannot do, the others need not try.
                for other in rebalance.moves.indices
                where rebalance.moves[other].serviceID == move.serviceID && rebalance.moves[other].state == .planned {
                    rebalance.moves[other].state = .failed
                    rebalance.moves[other].message = "not tried after \(move.taskName)"
                }
            }
            // The move before its task: whoever finds the one without the other makes it.
            draft.put(rebalance)
            if let successor { draft.put(successor) }
            if !move.isOver { return }
        }
    }

    /// Begins a move, where that is still right, with the task that it makes.
    private static func begin(_ move: inout TaskMove, _ draft: inout Draft) -> ClusterTask? {
        guard let task = draft.snapshot.get(ClusterTask.self, move.taskID), task.nodeID == move.from,
            let service = draft.snapshot.get(Service.self, task.serviceID), mayMove(service),
            mayMove(task, of: service, in: draft.snapshot), mayGo(service, to: move.to, draft)
        else {
            fail(&move, "the task or its service has changed meanwhile")
            return nil
        }
        move.state = .moving
        move.startedAt = draft.now
        let id = draft.newID()
        move.successorID = id
        draft.wake(service.id, at: draft.now + Limits.move)
        return successor(of: task, service, id: id, move, &draft)
    }

    /// Whether a task of the service would not be taken from the node again.
    private static func mayGo(_ service: Service, to nodeID: String, _ draft: Draft) -> Bool {
        guard let node = draft.snapshot.get(Node.self, nodeID), node.isActive, node.status.state != .down else {
            return false
        }
        return service.fits(on: node)
    }

    private static func successor(
        of task: ClusterTask, _ service: Service, id: String, _ move: TaskMove, _ draft: inout Draft
    ) -> ClusterTask {
        let slot = Slot(key: .number(task.slot ?? 0), tasks: draft.tasks(of: service.id) { $0.slot == task.slot })
        var successor = Succession.successor(of: task, in: slot, of: service, on: move.to, &draft)
        successor.id = id
        // A user has seen the plan of other moves, and knows that they start first.
        if move.isAutomatic == true, !Succession.movesStartFirst(service, draft.groups, draft.snapshot) {
            successor.replaces = task.id
        }
        return successor
    }

    /// Looks how far the move under way has come.
    private static func proceed(_ move: inout TaskMove, _ draft: inout Draft) -> ClusterTask? {
        let old = draft.snapshot.get(ClusterTask.self, move.taskID)
        let isOldWanted = old.map { $0.desiredState <= .running && !$0.status.state.isTerminal } ?? false
        guard let id = move.successorID, let new = draft.snapshot.get(ClusterTask.self, id) else {
            // Its leader was lost between two writes.
            if let old, isOldWanted, let id = move.successorID,
                let service = draft.snapshot.get(Service.self, old.serviceID), mayMove(service),
                mayGo(service, to: move.to, draft)
            {
                return successor(of: old, service, id: id, move, &draft)
            }
            fail(&move, "the service has changed meanwhile")
            return nil
        }
        if new.status.state.isTerminal || new.desiredState > .running {
            fail(&move, new.status.error ?? "the new task exited")
            if RestartPolicy.hasEnded(new) { move.isTargetAtFault = true }
            // Without the old task, the restart policy fills the slot.
            if isOldWanted { draft.desire(.remove, of: new) }
            return nil
        }
        if Succession.isReady(new, draft) {
            // A node that is down does not report that the task has stopped, and one with a condition may be unable to stop it.
            let source = draft.snapshot.get(Node.self, move.from)
            let isUnreliable = source?.status.state == .down || source?.conditions != nil && !isOldWanted
            if isUnreliable || old?.status.state.isTerminal ?? true { move.state = .done }
            return nil
        }
        // Bound to this node, it might wait for ever: another goes where there is room.
        if !isOldWanted, new.status.state < .assigned {
            fail(&move, "the old task exited before the new one was scheduled")
            draft.desire(.remove, of: new)
            return nil
        }
        let end = (move.startedAt ?? draft.now) + Limits.move
        if end <= draft.now {
            fail(&move, new.status.error ?? "the new task did not run within 10 minutes")
            move.isTargetAtFault = true
            if isOldWanted { draft.desire(.remove, of: new) }
        } else {
            draft.wake(new.serviceID, at: end)
        }
        return nil
    }

    private static func fail(_ move: inout TaskMove, _ message: String) {
        move.state = .failed
        move.message = message
    }
}
