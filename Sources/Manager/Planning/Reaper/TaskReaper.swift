import Model
import Platform
import Store

/// Deletes tasks that nobody needs any more: ended ones beyond the history limit of their slot, those to be removed
/// once they have stopped, those that never got to a node.
enum TaskReaper {
    /// - Parameter service: nil when it was deleted.
    static func plan(_ serviceID: String, _ service: Service?, _ draft: inout Draft) {
        let isDeleted = service == nil
        let tasks = draft.tasks(of: serviceID) { isDeleted || $0.desiredState > .running }
        if service == nil {
            for task in tasks { draft.desire(.remove, of: task) }
        }
        let unwanted = tasks.filter { task in
            let desired = service == nil ? .remove : task.desiredState
            let isOver = task.status.state.isTerminal || service == nil && isLost(task, draft)
            // The containers of a stopped service stay until it starts again, because they have its logs.
            let hasLog =
                service?.spec.isStopped == true && task.status.containerStatus != nil && task.status.state != .orphaned
            return desired == .remove && isOver && !hasLog || desired > .running && task.status.state < .assigned
        }
        draft.delete(tasks: unwanted)
        guard let service else { return }
        let limit = historyLimit(&draft)
        guard limit >= 0 else { return }
        // Only ended tasks go, and most slots have none.
        let keys = Set(draft.tasks(of: serviceID) { $0.status.state.isTerminal }.compactMap(Slot.key))
        guard !keys.isEmpty else { return }
        let slots = Slot.group(draft.tasks(of: serviceID) { task in Slot.key(of: task).map(keys.contains) ?? false })
        for slot in slots { trim(slot, of: service, to: Int(limit), &draft) }
        if service.spec.isJob { trimRuns(of: service, to: Int(limit), &draft) }
    }

    /// Whether nobody will hear of the task's end, because its node is lost. A task with data is kept: if the node returns, the next user
    /// of its volumes must wait for it. So is one that may hold locks.
    private static func isLost(_ task: ClusterTask, _ draft: Draft) -> Bool {
        guard let node = task.nodeID.flatMap({ draft.snapshot.get(Node.self, $0) }) else { return false }
        return node.isLost(at: draft.now) && task.boundVolumes == nil && !task.spec.usesDiscovery
    }

    /// Each run that users start has slots of its own, which nobody fills again.
    private static func trimRuns(of service: Service, to limit: Int, _ draft: inout Draft) {
        let tasks = draft.snapshot.tasks(ofService: service.id).filter {
            $0.runsBeside == true && $0.status.state.isTerminal
        }
        guard !tasks.isEmpty else { return }
        let runs = (service.jobRuns ?? []).filter { $0.cause == .request }
        let kept = Set(runs.filter { !$0.isOver }.map(\.number) + runs.filter(\.isOver).prefix(limit).map(\.number))
        draft.delete(tasks: tasks.filter { !kept.contains($0.jobIteration?.index ?? 0) })
    }

    /// Whether it tells that something ran which is to run only once for a version of its main service, and that version is in use.
    private static func isRecord(_ task: ClusterTask, _ draft: Draft) -> Bool {
        guard task.status.state == .complete, let version = task.mainTask?.version,
            draft.snapshot.get(Service.self, task.serviceID)?.spec.group?.isOnce == true,
            let main = draft.groups.main(of: task.serviceID)
        else { return false }
        return draft.snapshot.get(Service.self, main)?.specVersion == version
            || draft.snapshot.taskSet(ofService: main).contains {
                $0.desiredState <= .running && $0.specVersion == version
            }
    }

    private static func trim(_ slot: Slot, of service: Service, to limit: Int, _ draft: inout Draft) {
        if let nodeID = slot.nodeID, draft.snapshot.get(Node.self, nodeID) == nil {
            let ended = slot.tasks.filter { $0.status.state.isTerminal && !isRecord($0, draft) }
            return draft.delete(tasks: ended)
        }
        guard slot.tasks.count > limit else { return }
        // The youngest stays in any case: that it ended is what keeps its slot from being filled again.
        let ended = slot.tasks.dropLast().filter { $0.desiredState > .running && $0.status.state.isTerminal }
        guard !ended.isEmpty else { return }
        let needed = Set(neededTasks(in: slot, of: service, draft).map(\.id))
        draft.delete(tasks: ended.filter { !needed.contains($0.id) }.prefix(slot.tasks.count - limit))
    }

    /// Tasks by which planners still decide. They stay whatever the history limit is.
    private static func neededTasks(in slot: Slot, of service: Service, _ draft: Draft) -> [ClusterTask] {
        var needed = UpdateSupervisor(service: service, plan: UpdatePlan(service)).countedFailures(in: slot, draft)
        if service.spec.isJob {
            // It may have completed on a lost node, after it got a successor.
            needed += slot.tasks.filter { task in
                task.status.state == .complete
                    && (task.runsBeside == true || task.jobIteration == service.jobStatus?.iteration)
            }
        }
        if service.spec.stack != nil, !service.spec.isJob {
            // It tells a rollback that the earlier work is done, after any number of failures.
            needed += slot.tasks.filter { $0.hasDoneItsWork }.suffix(1)
        }
        guard service.spec.group != nil else { return needed }
        // A slot can have two main tasks. The youngest task that belongs to each keeps it from getting another one.
        for (id, tasks) in Dictionary(grouping: slot.tasks, by: { $0.mainTask?.id ?? "" }) {
            guard let main = draft.snapshot.get(ClusterTask.self, id), main.desiredState <= .running else { continue }
            needed += tasks.suffix(1)
        }
        return needed + slot.tasks.filter { isRecord($0, draft) }
    }

    private static func historyLimit(_ draft: inout Draft) -> Int64 {
        let cluster = draft.snapshot.all(Cluster.self).first
        return cluster?.spec.orchestration?.taskHistoryRetentionLimit ?? Defaults.taskHistory
    }
}
