import Model
import Platform
import Store

/// Failures that an update tolerates. The slot frees its place in the parallelism, and the update goes on with the others. The update
/// is not complete until the new version runs in the slot, so it pauses at the end if the slot keeps failing.
extension UpdateSupervisor {
    /// A slot whose new task failed, and in which the new version does not run.
    struct Setback {
        /// Failed tasks of one slot after which the update stops waiting for it.
        static let attempts = 3

        let slot: Slot
        /// The last task that failed.
        let task: ClusterTask
        /// Whether the update has stopped waiting for the slot.
        let isFinal: Bool
        /// Whether an old task is still there. The orchestrators do not restart the new one then.
        let keepsOldTask: Bool

        var needsRetry: Bool { keepsOldTask && !isFinal }
    }

    /// Nil for a slot without failures, and for one whose next attempt runs or starts beside the old task.
    func setback(in slot: Slot, _ draft: Draft) -> Setback? {
        guard isUnderWay else { return nil }
        let failures = failedTasks(in: slot, draft)
        guard let last = failures.last else { return nil }
        let new = slot.active.filter { !isDirty($0, draft) }
        let keepsOldTask = new.count < slot.active.count
        guard new.isEmpty || !keepsOldTask, !new.contains(where: { $0.status.state == .running }) else { return nil }
        return Setback(slot: slot, task: last, isFinal: isFinal(failures), keepsOldTask: keepsOldTask)
    }

    /// Whether these failed tasks of one slot are enough to stop waiting for it.
    private func isFinal(_ failures: [ClusterTask]) -> Bool {
        guard let last = failures.last else { return false }
        return failures.count >= Setback.attempts || !RestartPolicy.wantsReplacement(of: last, in: service)
    }

    /// The failed tasks of a slot by which the update decides: the first ones and the last one. The reaper keeps them.
    func countedFailures(in slot: Slot, _ draft: Draft) -> [ClusterTask] {
        guard isUnderWay || service.updateStatus?.awaitsPromotion == true else { return [] }
        let failures = failedTasks(in: slot, draft)
        return Array(failures.dropLast().prefix(Setback.attempts - 1) + failures.suffix(1))
    }

    /// Makes another new task beside the old one, which starts after the restart delay.
    func retry(_ setback: Setback, _ draft: inout Draft) {
        guard setback.slot.newest?.id == setback.task.id else { return replace([setback.slot], &draft) }
        RestartSupervisor.replace(setback.task, in: service, &draft)
        guard !plan.startsFirst, let old = setback.slot.active.last else { return }
        let made = draft.tasks(of: service.id) {
            Slot.key(of: $0) == setback.slot.key && $0.mainTask?.id == old.mainTask?.id
                && $0.createdAt > setback.task.createdAt
        }
        for task in made { draft.hold(task, behind: old) }
    }

    /// How many of the slots still hold their place, because the update's delay also follows a failure.
    func countDelayed(_ setbacks: [Setback], _ draft: inout Draft) -> Int {
        guard plan.delay > .zero else { return 0 }
        let firstFailures = setbacks.compactMap { failedTasks(in: $0.slot, draft).first }
        let ends = firstFailures.map { Self.start(of: $0, draft.now) + plan.delay }.filter { $0 > draft.now }
        if let next = ends.min() { draft.wake(service.id, at: next) }
        return ends.count
    }

    /// Ends an update that has nothing left to try.
    ///
    /// - Parameter failed: one task of each slot that keeps failing.
    func pause(for failed: [ClusterTask], of total: Int, _ draft: inout Draft) {
        guard let task = failed.first else { return }
        write(&draft) { service in
            service.updateStatus?.state = plan.isRollback ? UpdateState.rollbackPaused : UpdateState.paused
            service.updateStatus?.message =
                "\(plan.isRollback ? "rollback" : "update") paused because \(failed.count) of \(total) new tasks did not stay running. "
                + "One of them is task \(task.id)"
        }
    }
}
