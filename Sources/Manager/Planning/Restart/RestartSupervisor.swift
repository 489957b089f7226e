import Model
import Platform
import Store

/// Takes tasks that ended out of service, so that the orchestrators see their slots empty.
///
/// One that ended before it was due, because its node could not make it ready, holds its slot until then: the delay
/// between attempts counts for those that never start, too.
enum RestartSupervisor {
    static func plan(_ service: Service, _ draft: inout Draft) {
        for var task in draft.tasks(
            of: service.id, where: { $0.desiredState <= .running && $0.status.state.isTerminal })
        {
            if task.desiredState == .ready, let notBefore = task.notBefore,
                StartGate.isAhead(notBefore, of: task, in: service, draft.now)
            {
                draft.wake(service.id, at: notBefore)
            } else {
                if ComposeLifetime.isFinal(task, in: service, draft.snapshot) {
                    task.isFinal = true
                    draft.put(task)
                }
                draft.raiseNeed(afterExitOf: task)
                draft.desire(.shutdown, of: task)
            }
        }
    }

    /// Makes the task that follows `previous` in its slot: after the restart delay if that one ended of itself.
    ///
    /// - Parameter model: see `FormerVersion`.
    static func replace(
        _ previous: ClusterTask, in service: Service, like model: ClusterTask? = nil, _ draft: inout Draft
    ) {
        var task = TaskFactory.make(
            for: service, slot: previous.slot, nodeID: previous.slot == nil ? previous.nodeID : nil, after: previous,
            like: model, &draft)
        if RestartPolicy.hasEnded(previous) {
            if previous.specVersion == task.specVersion, RestartPolicy.endedSoon(previous) {
                task.quickEnds = (previous.quickEnds ?? 0) + 1
                // The move is not finished, so the service's other tasks stay where they work.
                task.movesFrom = previous.movesFrom
            }
            task.notBefore = draft.now + RestartPolicy.delay(in: service, after: task.quickEnds)
            if previous.specVersion == task.specVersion {
                task.restartedAt = RestartPolicy.restarts(after: previous, in: service, at: draft.now)
            }
        }
        draft.put(task)
    }
}
