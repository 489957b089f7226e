internal import Model
internal import Platform
internal import Store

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
        // A short history of tasks has lost the earlier ones.
        let count = max(failures.count, (last.quickEnds ?? 0) + 1)
        return count >= Setback.attempts || !RestartPolicy.wantsReplacement(of: last, in: service)
    }

    /// Starts another new task beside the old one, after the restart delay.
    func retry(_ setback: Setback, _ draft: inout Draft) {
        guard setback.slot.newest?.id == setback.task.id else { return replace(setback.slot, &draft) }
        RestartSupervisor.replace(setback.task, in: service, &draft)
    }

    /// How many of the slots still hold their place, because the update's delay also follows a failure.
    ///
    /// - Parameter updated: slots that the update has begun so far.
    func countDelayed(_ setbacks: [Setback], updated: Int, _ draft: inout Draft) -> Int {
        guard plan.delay > .zero, let parallelism = plan.parallelism, let startedAt = service.updateStatus?.startedAt,
            startedAt <= draft.now
        else { return 0 }
        // A slot that keeps failing loses its first failure from the history. Each batch so far has taken the delay at least.
        let earliest = startedAt + plan.delay * (updated / parallelism)
        let ends = setbacks.map { setback in
            guard !setback.isFinal, let first = failedTasks(in: setback.slot, draft).first else { return earliest }
            return max(earliest, Self.start(of: first, draft.now) + plan.delay)
        }.filter { $0 > draft.now }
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
