import Model
import Store

/// The canary stage: an update replaces some tasks, and goes on with the others once somebody promotes the version.
extension UpdateSupervisor {
    func awaitPromotion(_ slots: [Slot], updated: Int, _ draft: inout Draft) {
        let canaries = slots.compactMap { $0.active.last }.filter { !isDirty($0, draft) }
        guard havePassedMonitor(canaries, &draft) else { return }
        write(&draft) { service in
            service.updateStatus?.state = plan.isRollback ? UpdateState.rollbackPaused : UpdateState.paused
            service.updateStatus?.awaitsPromotion = true
            service.updateStatus?.message = UpdateState.awaitsPromotion(
                service.spec.name ?? service.id, canaries: updated, of: slots.count)
        }
    }

    /// A canary that fails while it waits takes its version back, where that is what the service wants. Else it starts again, and
    /// counts as one only while it runs.
    func watchCanaries(_ slots: [Slot], _ draft: inout Draft) {
        guard service.updateStatus?.awaitsPromotion == true, let canaries = plan.canaries else { return }
        // One may have gone with its node or its slot.
        let updated = slots.count { slot in (slot.active.last ?? slot.newest).map { !isDirty($0, draft) } ?? false }
        guard updated >= min(canaries, slots.count) else {
            let state = plan.isRollback ? UpdateState.rollbackStarted : UpdateState.updating
            var status = UpdateStatus.routine(state, startedAt: draft.now)
            status.hasCanaryStage = true
            return setStatus(status, &draft)
        }
        // The numbers change when the service is scaled.
        let message = UpdateState.awaitsPromotion(service.spec.name ?? service.id, canaries: updated, of: slots.count)
        write(&draft) { $0.updateStatus?.message = message }
        guard plan.failureAction == .rollback || service.updateStatus?.errorRate != nil, service.previousSpec != nil
        else { return }
        _ = failed(slots, &draft)
    }
}
