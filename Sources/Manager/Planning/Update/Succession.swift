import Model
import Scheduler
import Store

/// The handover of a slot in an update that stops first. The new task is placed and prepared while the old one runs, so an image that
/// its node cannot get stops nothing. It is *held* until the old task is told to stop (`ClusterTask.replaces`).
///
/// The two never run at the same time, so the new task may be placed in the room that the old one holds.
enum Succession {
    /// False while a manager of an earlier version is left. As the leader, it would start a held task beside the old one.
    static func isSupported(in snapshot: Snapshot) -> Bool {
        snapshot.all(Node.self) { node in
            (node.role == .manager || node.spec.role == .manager)
                && node.description.commandLevel ?? CommandLevel.first < CommandLevel.heldTasks
        }.isEmpty
    }

    /// The old task that holds this one up; nil once it is told to stop.
    static func predecessor(of task: ClusterTask, in snapshot: Snapshot) -> ClusterTask? {
        guard let old = task.replaces.flatMap({ snapshot.get(ClusterTask.self, $0) }), old.desiredState <= .running,
            !old.status.state.isTerminal
        else { return nil }
        return old
    }

    /// The tasks that stop for a held task: its predecessor and the members of its group.
    static func leaving(for task: ClusterTask, in snapshot: Snapshot) -> [ClusterTask] {
        guard let old = predecessor(of: task, in: snapshot), let nodeID = old.nodeID else { return [] }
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
        let leaving = leaving(for: task, in: snapshot)
        guard let old = leaving.first, let node = old.nodeID.flatMap({ snapshot.get(Node.self, $0) }),
            pending.nodeID == nil || pending.nodeID == node.id
        else { return nil }
        var load = NodeLoad(node)
        for other in snapshot.tasks(onNode: node.id) where !leaving.contains(where: { $0.id == other.id }) {
            if other.status.state >= .assigned {
                if !afterStops || other.desiredState <= .running { load.add(other) }
            } else if other.displaces != nil, other.desiredState <= .running {
                load.add(context.pending(other))
            }
        }
        for room in context.keptRoom(in: snapshot) where room.nodeID == node.id && room.mainTaskID != old.id {
            load.reserved = load.reserved + room.reservation
        }
        return Scheduler.objection(to: pending, on: load) == nil ? node.id : nil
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
