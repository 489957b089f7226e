package import Model
import Platform
package import Store

/// Replaces the running tasks of a service that has fallen asleep with tasks that `StartGate` holds in `ready`. These keep the node, the
/// reservations and the data of their slots, and start without a preparation.
package enum SleepPlanner {
    static func plan(_ service: Service, _ draft: inout Draft) {
        guard let sleep = service.sleep else { return }
        guard service.isAsleep else {
            for task in unneededSuccessors(in: service, draft.snapshot) { draft.desire(.remove, of: task) }
            return
        }
        for slot in Slot.group(draft.snapshot.tasks(ofService: service.id)) {
            guard let old = slot.active.last(where: { $0.desiredState == .running }) else { continue }
            if let successor = slot.active.last(where: { $0.desiredState == .ready }) {
                // A CSI volume may have to be detached before the successor gets it.
                if successor.status.state == .ready || !old.spec.clusterMounts.isEmpty {
                    draft.desire(.shutdown, of: old)
                }
            } else if !slot.tasks.contains(where: { $0.replaces == old.id && $0.createdAt >= sleep.since }) {
                // A successor that has failed is not repeated. The old task goes on, and `SleepPolicy` gives up.
                succeed(old, in: slot, of: service, &draft)
            }
        }
    }

    /// The tasks that were prepared for the sleep of a service that was needed again before its old tasks stopped.
    package static func unneededSuccessors(in service: Service, _ snapshot: Snapshot) -> [ClusterTask] {
        snapshot.taskSet(ofService: service.id).filter { task in
            guard task.isForWaking == true, task.desiredState == .ready,
                let old = Succession.predecessor(of: task, in: snapshot)
            else { return false }
            return old.specVersion == task.specVersion || !TaskFactory.isDirty(old, in: service, snapshot)
        }
    }

    private static func succeed(_ old: ClusterTask, in slot: Slot, of service: Service, _ draft: inout Draft) {
        // That node has the image.
        let stays = draft.snapshot.read(Node.self, old.nodeID ?? "") { $0.isActive && $0.status.state == .ready }
        var task = TaskFactory.make(
            for: service, slot: slot.number, nodeID: stays == true ? old.nodeID : slot.nodeID, after: slot.newest,
            &draft)
        task.replaces = old.id
        draft.put(task)
    }
}

extension Service {
    /// Whether its new tasks are kept from starting, because it is asleep or waits for its dependencies to wake.
    package var isHeldBySleep: Bool { sleepPhase == .asleep || sleepPhase == .waiting }

    /// Wakes a service that a user creates or changes in a sleeping stack. `SleepPolicy` then wakes the others.
    package mutating func wakeForChange(in snapshot: Snapshot, isNew: Bool) {
        guard !spec.isStopped, let stack = spec.stack else { return }
        let joinsSleepers =
            isNew && snapshot.services(with: .sleep).contains { $0.spec.stack == stack && $0.sleepPhase != .awake }
        guard isAsleep || joinsSleepers else { return }
        sleep = ServiceSleep(.waiting, since: sleep?.since ?? createdAt)
    }
}
