package import Model
import Platform
import Store

/// Takes tasks that ended out of service, so that the orchestrators see their slots empty.
///
/// One that ended before it was due, because its node could not make it ready, holds its slot until then: the delay
/// between attempts counts for those that never start, too.
package enum RestartSupervisor {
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

    /// Stops a task for work on its data. It gets a successor even if its restart policy is `none`, because it has not exited by itself.
    package static func interrupt(_ task: ClusterTask, _ draft: inout Draft) {
        guard draft.snapshot.read(ClusterTask.self, task.id, { $0.desiredState <= .running }) == true else { return }
        defer { draft.desire(.shutdown, of: task) }
        guard let service = draft.snapshot.get(Service.self, task.serviceID), !service.spec.isOneTimeCommand,
            !service.spec.isStopped, !RestartPolicy.wantsReplacement(of: task, in: service)
        else { return }
        if let main = task.mainTask {
            // Members start again with their main task.
            if let main = draft.snapshot.get(ClusterTask.self, main.id) { interrupt(main, &draft) }
        } else if !draft.snapshot.taskSet(ofService: service.id).contains(where: {
            $0.id != task.id && $0.desiredState <= .running && Slot.key(of: $0) == Slot.key(of: task)
        }) {
            replace(task, in: service, like: FormerVersion(of: service, draft).model(after: task, draft), &draft)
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
            let hasFailedToCopy = previous.specVersion == task.specVersion && previous.hasFailedToCopy
            if hasFailedToCopy || previous.specVersion == task.specVersion && RestartPolicy.endedSoon(previous) {
                task.quickEnds = (previous.quickEnds ?? 0) + 1
                // The move is not finished, so the service's other tasks stay where they work.
                task.movesFrom = previous.movesFrom
            }
            let delay = hasFailedToCopy ? RestartPolicy.delayOfCopy(in:after:) : RestartPolicy.delay(in:after:)
            task.notBefore = draft.now + delay(service, task.quickEnds)
            if previous.specVersion == task.specVersion {
                task.restartedAt = RestartPolicy.restarts(after: previous, in: service, at: draft.now)
            }
        }
        draft.put(task)
    }
}
