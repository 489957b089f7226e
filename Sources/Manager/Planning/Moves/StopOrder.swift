import Model
import Platform
import Store

/// Lets the tasks that leave a drained node stop in the order of a `StopSequence`.
enum StopOrder {
    /// The time between two checks of a task that waits for its turn. The exit of another service's task does not wake its planners.
    static let retryDelay: Duration = .milliseconds(250)

    /// Tells the task to stop, unless it has to wait for other tasks that leave its node. Returns whether it was told.
    @discardableResult static func stop(_ task: ClusterTask, _ draft: inout Draft) -> Bool {
        guard mayStop(task, draft) else {
            draft.wake(task.serviceID, at: draft.now + retryDelay)
            return false
        }
        draft.desire(.shutdown, of: task)
        return true
    }

    private static func mayStop(_ task: ClusterTask, _ draft: Draft) -> Bool {
        guard task.runsAsDesired, task.slot == nil || task.labels?[StackLabel.name] != nil, let nodeID = task.nodeID,
            draft.snapshot.read(Node.self, nodeID, { $0.isDrained && $0.status.state != .down }) == true
        else { return true }
        let others = draft.snapshot.taskSet(onNode: nodeID).filter { $0.status.state.isOnNode && $0.id != task.id }
        guard task.slot == nil || others.contains(where: { $0.dependencies.contains(task.serviceName) }) else {
            return true
        }
        // Sorted, so that each task of a cycle comes to the same sequence.
        let leaving = (others.filter { isLeaving($0, draft) } + [task]).sorted { $0.serviceName < $1.serviceName }
        let sequence = StopSequence(
            leaving.map {
                .init($0.serviceName, dependencies: Set($0.dependencies), isGlobal: $0.slot == nil, limit: .zero)
            })
        return sequence.steps.contains { $0.name == task.serviceName && $0.predecessors.isEmpty }
    }

    /// False for a task that stays, because waiting for that one would never end.
    private static func isLeaving(_ task: ClusterTask, _ draft: Draft) -> Bool {
        if task.desiredState > .running { return true }
        guard task.status.reason != .cannotMove, let service = draft.snapshot.get(Service.self, task.serviceID) else {
            return false
        }
        var rules = DepartureRules(service, draft)
        return rules.departure(of: task) != nil
    }
}
