package import Model
import Scheduler
package import Store

/// The handover of a slot from a running task to its successor. Updates, moves and rebalancing all stop their old tasks here.
///
/// A successor that starts first runs beside the old task, which stops when the successor is ready. Any other successor is *held*
/// (`ClusterTask.replaces`): it is placed and gets its image, then the old task stops, and then it starts. These two never run at the same
/// time, so a held task may be placed in the resources that the old one has.
package enum Succession {
    /// Makes the task that takes the place of `old` on another node. The move neither uses nor resets the attempts of a restart policy.
    ///
    /// - Parameters:
    ///   - nodeID: nil to let the scheduler choose.
    ///   - model: see `TaskFactory.make`.
    static func successor(
        of old: ClusterTask, in slot: Slot, of service: Service, on nodeID: String? = nil,
        like model: ClusterTask? = nil,
        _ draft: inout Draft
    ) -> ClusterTask {
        var task = TaskFactory.make(
            for: service, slot: old.slot, nodeID: nodeID, after: slot.newest, like: model, &draft)
        task.movesFrom = old.id
        if task.specVersion == old.specVersion { task.restartedAt = old.restartedAt }
        return task
    }

    /// The order and parallelism of the service's moves, which are those of its updates.
    static func movePlan(of service: Service, _ groups: ServiceGroups, _ snapshot: Snapshot) -> UpdatePlan {
        var settings = service
        // A rollback has settings of its own.
        settings.updateStatus = nil
        return UpdatePlan(settings, mayOverlap: groups.mayOverlap(service, snapshot) && !service.spec.waitsForLostNode)
    }

    /// Whether the successor of a move runs before the old task stops.
    package static func movesStartFirst(_ service: Service, _ groups: ServiceGroups, _ snapshot: Snapshot) -> Bool {
        let plan = movePlan(of: service, groups, snapshot)
        return plan.startsFirst || plan.mayOverlap && service.spec.isBlueGreen
    }

    /// Tells the old task to stop if its successor is ready, or has its image and cannot start beside it. Returns whether it was told.
    ///
    /// A held successor waits while the old task's node is `unknown`, because that node would not hear of the stop.
    @discardableResult static func handOver(from old: ClusterTask, to successor: ClusterTask, _ draft: inout Draft)
        -> Bool
    {
        let needsFiles = successor.isPrepared && DatabaseSuccession.awaits(old, successor, draft.snapshot)
        if needsFiles, DatabaseSuccession.isDelayed(successor, &draft) { return false }
        let isWaiting = successor.replaces != nil && successor.status.state == .ready || needsFiles
        let isPrepared =
            isWaiting && draft.snapshot.read(Node.self, old.nodeID ?? "", \.status.state) != .unknown
        guard isPrepared && successor.nodeID.map(draft.snapshot.isUp) == true || isReady(successor, draft) else {
            return false
        }
        return StopOrder.stop(old, &draft)
    }

    /// Whether the task can take requests: it runs and is healthy, with the members of its group, on a node that is not down.
    static func isReady(_ task: ClusterTask, _ draft: Draft) -> Bool {
        task.isServing && task.nodeID.map(draft.snapshot.isUp) == true
            && !draft.groups.isMissing(beside: task, in: draft.snapshot)
    }

    /// The old task that holds this one up; nil once it is told to stop.
    static func predecessor(of task: ClusterTask, in snapshot: Snapshot) -> ClusterTask? {
        active(task.replaces, in: snapshot)
    }

    /// The task that this one moves away from another node; nil once it is told to stop.
    static func origin(of task: ClusterTask, in snapshot: Snapshot) -> ClusterTask? {
        active(task.movesFrom, in: snapshot)
    }

    private static func active(_ id: String?, in snapshot: Snapshot) -> ClusterTask? {
        guard let old = id.flatMap({ snapshot.get(ClusterTask.self, $0) }), old.desiredState <= .running,
            !old.status.state.isTerminal
        else { return nil }
        return old
    }

    /// An old task and the members of its group, which stop with it.
    static func leaving(with old: ClusterTask?, in snapshot: Snapshot) -> [ClusterTask] {
        guard let old, let nodeID = old.nodeID else { return [] }
        guard old.neededMembers != nil else { return [old] }
        let members = snapshot.taskSet(onNode: nodeID).filter {
            $0.mainTask?.id == old.id && $0.desiredState <= .running && $0.status.state.isOnNode
        }
        return [old] + members
    }

    /// The node of the task's predecessor, if the task fits there in its place.
    ///
    /// - Parameter afterStops: whether the room of other tasks that are stopping counts as free.
    static func inheritedNode(
        of task: ClusterTask, asking pending: PendingTask, afterStops: Bool = false, _ context: PlacementContext,
        _ snapshot: Snapshot
    ) -> String? {
        let leaving = leaving(with: predecessor(of: task, in: snapshot), in: snapshot)
        guard let old = leaving.first, let node = old.nodeID.flatMap({ snapshot.get(Node.self, $0) }),
            pending.nodeID == nil || pending.nodeID == node.id
        else { return nil }
        let tasks = snapshot.tasks(onNode: node.id)
        var load = NodeLoad(node, tasks: tasks) { other in
            !leaving.contains { $0.id == other.id } && (!afterStops || other.desiredState <= .running)
        }
        for other in tasks
        where other.status.state < .assigned && other.displaces != nil && other.desiredState <= .running {
            load.add(context.pending(other))
        }
        for room in context.keptRoom(in: snapshot) where room.nodeID == node.id && room.mainTaskID != old.id {
            load.reserved = load.reserved + room.reservation
        }
        return Scheduler.objection(to: pending, on: load) == nil ? node.id : nil
    }
}

extension ServiceGroups {
    /// Whether two tasks of a slot may run at the same time, as far as the service's directories and its members' volumes are concerned.
    func mayOverlap(_ service: Service, _ snapshot: Snapshot) -> Bool {
        exclusiveVolume(beside: service.id, snapshot) == nil && snapshot.exclusiveFolder(of: service) == nil
    }
}

extension Draft {
    /// Keeps a task that has not started from doing so until `old` stops.
    mutating func hold(_ task: ClusterTask, behind old: ClusterTask) {
        guard var current = snapshot.get(ClusterTask.self, task.id) else { return }
        current.replaces = old.id
        put(current)
    }
}
