internal import Model
internal import Platform
internal import Store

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
            return desired == .remove && isOver || desired > .running && task.status.state < .assigned
        }
        delete(unwanted, &draft)
        guard let service else { return }
        let limit = historyLimit(&draft)
        guard limit >= 0 else { return }
        // Only ended tasks go, and most slots have none.
        let keys = Set(draft.tasks(of: serviceID) { $0.status.state.isTerminal }.compactMap(Slot.key))
        guard !keys.isEmpty else { return }
        let slots = Slot.group(draft.tasks(of: serviceID) { task in Slot.key(of: task).map(keys.contains) ?? false })
        for slot in slots { trim(slot, to: Int(limit), &draft) }
        if service.spec.isJob { trimRuns(of: service, to: Int(limit), &draft) }
    }

    /// Whether nobody will hear of the task's end, because its node is lost.
    private static func isLost(_ task: ClusterTask, _ draft: Draft) -> Bool {
        guard let node = task.nodeID.flatMap({ draft.snapshot.get(Node.self, $0) }) else { return false }
        return node.isLost(at: draft.now)
    }

    /// What a task left in volumes of its node outlives it.
    private static func delete(_ tasks: [ClusterTask], _ draft: inout Draft) {
        // First, because the end of a large transaction may be missing if the leader is lost.
        VolumeHome.remember(tasks, &draft)
        for task in tasks { draft.delete(task: task.id) }
    }

    /// Each run that users start has slots of its own, which nobody fills again.
    private static func trimRuns(of service: Service, to limit: Int, _ draft: inout Draft) {
        let tasks = draft.snapshot.tasks(ofService: service.id).filter {
            $0.runsBeside == true && $0.status.state.isTerminal
        }
        guard !tasks.isEmpty else { return }
        let runs = (service.jobRuns ?? []).filter { $0.cause == .request }
        let kept = Set(runs.filter { !$0.isOver }.map(\.number) + runs.filter(\.isOver).prefix(limit).map(\.number))
        delete(tasks.filter { !kept.contains($0.jobIteration?.index ?? 0) }, &draft)
    }

    /// Whether it tells that something ran which is to run only once for the present version of its main service.
    private static func isRecord(_ task: ClusterTask, _ draft: Draft) -> Bool {
        guard task.status.state == .complete, let version = task.mainTask?.version,
            draft.snapshot.get(Service.self, task.serviceID)?.spec.group?.isOnce == true,
            let main = draft.groups.main(of: task.serviceID)
        else { return false }
        return draft.snapshot.get(Service.self, main)?.specVersion == version
    }

    private static func trim(_ slot: Slot, to limit: Int, _ draft: inout Draft) {
        if let nodeID = slot.nodeID, draft.snapshot.get(Node.self, nodeID) == nil {
            return delete(slot.tasks.filter { $0.status.state.isTerminal && !isRecord($0, draft) }, &draft)
        }
        // The youngest stays in any case: that it ended is what keeps its slot from being filled again.
        let ended = slot.tasks.dropLast().filter { $0.desiredState > .running && $0.status.state.isTerminal }
        delete(Array(ended.prefix(max(0, slot.tasks.count - limit))), &draft)
    }

    private static func historyLimit(_ draft: inout Draft) -> Int64 {
        let cluster = draft.snapshot.all(Cluster.self).first
        return cluster?.spec.orchestration?.taskHistoryRetentionLimit ?? Defaults.taskHistory
    }
}
