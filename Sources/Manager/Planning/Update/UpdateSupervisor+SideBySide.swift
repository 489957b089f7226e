import Model
import Platform
import Store

/// Blue-green updates: all tasks of the new version start beside the former ones, without requests. When all run, one write of the service
/// moves the requests (`Service.serving`). The former tasks stay for a while, so that a rollback moves them back at once.
extension UpdateSupervisor {
    /// The active tasks of a service by what they are in the update.
    private struct Sides {
        /// Of the present version, with requests.
        var serving: [ClusterTask] = []
        /// Of the present version, without requests yet.
        var next: [ClusterTask] = []
        /// Of a former version, with requests.
        var former: [ClusterTask] = []
        /// Of a former version, without requests: kept for a rollback, or given up.
        var spare: [ClusterTask] = []
    }

    private func sides(_ draft: Draft) -> Sides {
        var sides = Sides()
        for task in draft.snapshot.tasks(ofService: service.id) where task.desiredState <= .running {
            switch (isDirty(task, draft), service.serves(task)) {
            case (false, true): sides.serving.append(task)
            case (false, false): sides.next.append(task)
            case (true, true): sides.former.append(task)
            case (true, false): sides.spare.append(task)
            }
        }
        return sides
    }

    /// Where some of the tasks with requests are of the present version already, the others follow one by one.
    func isSideBySide(_ draft: Draft) -> Bool {
        if service.serving?.until != nil { return true }
        guard service.serving != nil || service.spec.isBlueGreen else { return false }
        let sides = sides(draft)
        return sides.former.isEmpty || sides.serving.isEmpty
    }

    func advanceSideBySide(_ draft: inout Draft) {
        // Left over from a rolling update that this one supersedes. Nothing here would let them start.
        let held = draft.tasks(of: service.id) {
            $0.movesFrom == nil && Succession.predecessor(of: $0, in: draft.snapshot) != nil
        }
        for task in held { draft.desire(.shutdown, of: task) }
        let (sides, slots) = (sides(draft), slots(draft))
        let reachable = Set(slots.flatMap(\.active).map(\.id))
        if sides.serving.isEmpty, sides.former.contains(where: { reachable.contains($0.id) }) {
            prepare(sides, slots, &draft)
        } else if sides.serving.isEmpty, !sides.next.isEmpty {
            // Nobody else is left to answer.
            takeOver(sides, &draft)
        } else {
            finish(sides, slots, &draft)
        }
    }

    // MARK: Before the requests move

    private func prepare(_ sides: Sides, _ slots: [Slot], _ draft: inout Draft) {
        keepUp(slots, &draft)
        guard !service.isUpdatePaused else { return }
        if !isUnderWay {
            setStatus(
                .routine(UpdateState.updating, startedAt: draft.now), &draft)
        }
        if service.serving?.until == nil {
            write(&draft) { $0.serving = ServingVersions(from: $0.serving?.from, until: $0.specVersion) }
        }
        for task in sides.spare { draft.desire(.shutdown, of: task) }
        if isUnderWay, failed(slots, &draft) { return }
        // The requests move only when all new tasks run, however many failures are tolerated.
        let failing = slots.compactMap { setback(in: $0, draft) }.filter {
            $0.isFinal && RestartPolicy.wantsReplacement(of: $0.task, in: service)
        }
        guard failing.isEmpty else { return pause(for: failing.map(\.task), of: slots.count, &draft) }
        for slot in slots { fill(slot, &draft) }
        guard isUnderWay else { return }
        let new = slots.map { slot in slot.tasks.last { !isDirty($0, draft) } }
        let areReady = new.allSatisfy { task in
            guard let task else { return false }
            return task.isServing && !draft.groups.isMissing(beside: task, in: draft.snapshot)
                || RestartPolicy.hasEnded(task) && !RestartPolicy.wantsReplacement(of: task, in: service)
        }
        noteWait(of: new.compactMap(\.self), &draft)
        guard areReady, havePassedMonitor(new.compactMap(\.self), &draft) else { return }
        takeOver(sides, &draft)
    }

    /// Says in the update's message that a task has no room beside the data that the former version uses.
    private func noteWait(of tasks: [ClusterTask], _ draft: inout Draft) {
        guard !plan.isRollback else { return }
        let waiting = tasks.first { $0.volumeWait != nil }
        var message = UpdateStatus.inProgress
        if let waiting {
            message +=
                ", \(waiting.placeName(in: draft.snapshot)) is \(waiting.status.error ?? ""). To end the update, run "
                + "'clusterctl service rollback \(service.spec.name ?? service.id)'"
        }
        write(&draft) {
            $0.updateStatus?.message = message
            $0.updateStatus?.isRoutine = waiting == nil
        }
    }

    /// A task of the former version that ends is replaced by the same for as long as it gets the requests.
    private func keepUp(_ slots: [Slot], _ draft: inout Draft) {
        let former = FormerVersion(of: service, draft)
        for slot in slots where !slot.active.contains(where: { service.serves($0) }) {
            guard let last = slot.tasks.last(where: { service.serves($0) && isDirty($0, draft) }),
                RestartPolicy.wantsReplacement(of: last, in: service)
            else { continue }
            RestartSupervisor.replace(last, in: service, like: former.model(after: last, draft), &draft)
        }
    }

    /// Gives the slot a task of the present version if it has none.
    private func fill(_ slot: Slot, _ draft: inout Draft) {
        guard !slot.active.contains(where: { !isDirty($0, draft) }) else { return }
        if let last = slot.tasks.last(where: { !isDirty($0, draft) }), RestartPolicy.hasEnded(last) {
            guard RestartPolicy.wantsReplacement(of: last, in: service) else { return }
            return RestartSupervisor.replace(last, in: service, &draft)
        }
        draft.put(
            TaskFactory.make(for: service, slot: slot.number, nodeID: slot.nodeID, after: slot.newest, &draft))
    }

    // MARK: The requests move

    private func takeOver(_ sides: Sides, _ draft: inout Draft) {
        // After a rollback the tasks are of an earlier `specVersion`. That is changed first, so that the requests of all move by one write.
        let others = sides.next.filter { $0.specVersion != service.specVersion }
        guard others.isEmpty else {
            for var task in others {
                task.specVersion = service.specVersion
                draft.put(task)
            }
            return draft.wake(service.id, at: draft.now)
        }
        let now = draft.now
        let stay = plan.isRollback ? .zero : service.spec.keepsFormerTasks
        write(&draft) { service in
            service.serving = ServingVersions(from: service.specVersion, othersStopAt: now + stay)
            service.updateStatus =
                service.updateStatus ?? UpdateStatus(state: UpdateState.updating, startedAt: now)
            service.updateStatus?.state = plan.isRollback ? UpdateState.rollbackCompleted : UpdateState.completed
            service.updateStatus?.completedAt = now
            service.updateStatus?.message = plan.isRollback ? "rollback completed" : "update completed"
        }
        draft.wake(service.id, at: draft.now)
    }

    // MARK: Afterwards

    private func finish(_ sides: Sides, _ slots: [Slot], _ draft: inout Draft) {
        if let end = service.serving?.othersStopAt, end > draft.now, end - draft.now <= Label.longestKeep {
            // A later end is from a leader whose clock ran ahead.
            let limited = min(end, draft.now + service.spec.keepsFormerTasks)
            write(&draft) { $0.serving?.othersStopAt = limited }
            draft.wake(service.id, at: limited)
        } else {
            for task in sides.spare { draft.desire(.shutdown, of: task) }
            // One write later, so that none of them gets requests again.
            if sides.spare.isEmpty, service.serving != nil { write(&draft) { $0.serving = nil } }
        }
        // A slot that still has its former task looks filled to the orchestrators.
        for slot in slots where slot.hasActive { fill(slot, &draft) }
        let isComplete = slots.allSatisfy { slot in
            slot.isSettled(for: service) || slot.active.contains { $0.isServing && !isDirty($0, draft) }
        }
        if isUnderWay, isComplete { complete(slots, &draft) }
    }
}
