import Model
import Platform
import Store

@testable import Planning

/// No planner stops a serving task while its slot has no ready successor. This lists every exception.
struct HandoverRule {
    /// The state for which the decision was made.
    let before: Snapshot
    let after: Snapshot

    func allowsStop(of task: ClusterTask) -> Bool {
        guard let service = before.get(Service.self, task.serviceID),
            let node = before.get(Node.self, task.nodeID ?? "")
        else { return true }
        return isUnwanted(task, service) || hasSuccessor(task, service) || mustStopFirst(task, service, on: node)
    }

    /// Its slot needs no task that serves, or it is not that task.
    private func isUnwanted(_ task: ClusterTask, _ service: Service) -> Bool {
        if service.spec.isStopped || service.isAsleep || service.spec.isJob || !service.serves(task) { return true }
        // A rollback has taken back a one-time service.
        if service.isRestored == true { return true }
        if let main = task.mainTask {
            return after.get(ClusterTask.self, main.id).map { $0.desiredState > .running || $0.status.state.isTerminal }
                ?? true
        }
        // Its service has joined a group.
        if service.spec.group != nil { return true }
        let slots = Slot.group(before.tasks(ofService: service.id))
        let filled = slots.count { $0.hasActive || $0.isSettled(for: service) }
        return task.desiredState == .remove && service.spec.replicas.map { filled > $0 } == true
    }

    /// Another task of its slot serves, or has its image and is held or needs its files.
    private func hasSuccessor(_ task: ClusterTask, _ service: Service) -> Bool {
        let isDown = !before.isUp(task.nodeID ?? "")
        return before.tasks(ofService: service.id).contains { other in
            guard other.id != task.id, Slot.key(of: other) == Slot.key(of: task), other.desiredState <= .running,
                // One of two tasks on silent nodes is enough.
                before.isUp(other.nodeID ?? "") || isDown
            else { return false }
            return other.isServing || other.replaces != nil && other.status.state == .ready
                || other.isPrepared && other.awaitedTask == task.id
        }
    }

    private func mustStopFirst(_ task: ClusterTask, _ service: Service, on node: Node) -> Bool {
        // A shutdown, --stop-all, and a task of higher priority.
        if !node.keepsBoundTasks || task.status.reason == .displaced { return true }
        if service.spec.isGlobal, node.isDrained || !service.fits(on: node) { return true }
        // Its data cannot be in two places.
        if !task.spec.clusterMounts.isEmpty || before.isAboutToCopyData(of: task) { return true }
        if ServiceGroups(before).hasLocalVolume(task, before),
            node.status.state == .down || before.operations.contains(where: { !$0.phase.isOver })
        {
            return true
        }
        // Its successor waits for the address or the resources that it has, and cannot be prepared without them.
        let waiting = before.tasks(ofService: service.id).filter {
            Slot.key(of: $0) == Slot.key(of: task) && $0.desiredState <= .running && $0.status.error != nil
        }
        return waiting.contains { $0.status.state == .new || $0.status.state == .pending && $0.movesFrom == nil }
            && (node.status.state != .down || TaskFactory.isDirty(task, in: service, before))
    }
}
