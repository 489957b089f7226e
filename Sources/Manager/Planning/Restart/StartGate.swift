import Model
import Platform
import Store

/// Lets tasks start, which all begin in `ready`: once their delay is over and what stops in their slot has done so, is known to be lost
/// with its node, or has had more than enough time.
enum StartGate {
    static func plan(_ service: Service, _ draft: inout Draft) {
        // Those that simply run hold up nothing, except in jobs.
        let isJob = service.spec.isJob
        let tasks = draft.tasks(of: service.id) { isJob || $0.desiredState != .running || $0.status.state.isTerminal }
        let stopping = stopping(tasks, in: service, &draft)
        let waiting = tasks.filter { $0.desiredState == .ready && !$0.status.state.isTerminal }
        guard !waiting.isEmpty, !service.spec.isHeld, !service.isHeldBySleep else { return }
        var room = JobRoom(tasks, stopping, in: service)
        let lost = slotsOnLostNodes(tasks, draft)
        let orphaned = Set(tasks.filter { $0.status.state == .orphaned }.compactMap(Slot.key))
        // Only a node knows the volumes that an image declares. It reports them before it says that the task is ready.
        let main = draft.groups.main(of: service.id).flatMap { draft.snapshot.get(Service.self, $0) } ?? service
        let awaitsVolumeReport =
            main.spec.stack != nil && main.spec.isBoundByAnonymousVolumes && !main.spec.leavesDataBehind
        let occupied = slotsWithRunningTasks(beside: waiting, in: service, &draft)
        for task in waiting where Succession.predecessor(of: task, in: draft.snapshot) == nil {
            if let notBefore = task.notBefore, isAhead(notBefore, of: task, in: service, draft.now) {
                draft.wake(service.id, at: notBefore)
                continue
            }
            let key = Slot.key(of: task)
            // It may still be placed where the one before it runs, and both would write to the same files. Its node is a change, after which
            // it is looked at again.
            if task.nodeID == nil, let key, lost.contains(key), hasFiles(task, draft) { continue }
            // There may be no room for both, and only a task that may not start yet can be held behind the old one.
            if task.status.state < .assigned, let key, occupied.contains(key) { continue }
            if waitsForData(task, in: service, &draft) || task.status.state < .ready && awaitsVolumeReport { continue }
            if CopyGate.holds(task, &draft) { continue }
            if let key, orphaned.contains(key), let instant = endOfOrphan(before: task, draft) {
                draft.wake(service.id, at: instant)
                continue
            }
            if let instant = key.flatMap({ stopping[$0] }) {
                draft.wake(service.id, at: instant)
            } else if room?.isFull(for: key) == true {
                // Else the end of a task makes room.
                if let instant = stopping.values.min() { draft.wake(service.id, at: instant) }
            } else if InitTasks.mayStart(task, &draft) {
                draft.desire(.running, of: task)
                room?.take(key)
            }
        }
    }

    /// An instant farther away than the delay itself is from a leader whose clock ran ahead, and is not waited for.
    static func isAhead(_ notBefore: Timestamp, of task: ClusterTask, in service: Service, _ now: Timestamp) -> Bool {
        let delay = task.data?.copies == nil ? RestartPolicy.delay(in:after:) : RestartPolicy.delayOfCopy(in:after:)
        return notBefore > now && notBefore - now <= delay(service, task.quickEnds)
    }

    /// The slots in which a container may still run that is to stop, also one that was given up, and until when at the latest it is
    /// waited for.
    static func stopping(
        _ tasks: [ClusterTask], in service: Service, _ draft: inout Draft
    ) -> [SlotKey: Timestamp] {
        var slots: [SlotKey: Timestamp] = [:]
        for task in tasks where task.desiredState > .running && task.status.state.isOnNode {
            guard let key = Slot.key(of: task), let end = deadline(of: task, in: service, &draft) else { continue }
            slots[key] = max(slots[key] ?? end, end)
        }
        return slots
    }

    /// During an update or a move, the slots whose old task runs. Empty unless one of the waiting tasks has yet to be placed.
    private static func slotsWithRunningTasks(beside waiting: [ClusterTask], in service: Service, _ draft: inout Draft)
        -> Set<SlotKey>
    {
        let isUpdating = service.updateStatus != nil
        guard waiting.contains(where: { $0.status.state < .assigned && (isUpdating || $0.movesFrom != nil) }) else {
            return []
        }
        let running = draft.tasks(of: service.id) { $0.desiredState == .running && !$0.status.state.isTerminal }
        return Set(running.compactMap(Slot.key))
    }

    /// The slots whose task may still run on a node that is down, and may come back.
    private static func slotsOnLostNodes(_ tasks: [ClusterTask], _ draft: Draft) -> Set<SlotKey> {
        var slots: Set<SlotKey> = []
        for task in tasks
        where task.desiredState > .running && (task.status.state.isOnNode || task.status.state == .orphaned) {
            guard let key = Slot.key(of: task),
                let node = task.nodeID.flatMap({ draft.snapshot.read(Node.self, $0, \.status) }), node.state == .down,
                !node.hasLeft
            else { continue }
            slots.insert(key)
        }
        return slots
    }

    /// Whether a task with volumes has no node yet, or a task of a removed service still uses them there.
    private static func waitsForData(_ task: ClusterTask, in service: Service, _ draft: inout Draft) -> Bool {
        let snapshot = draft.snapshot
        guard task.status.state >= .assigned, let nodeID = task.nodeID else {
            return task.nodeID == nil && !service.spec.leavesDataBehind && draft.groups.hasLocalVolume(task, snapshot)
        }
        guard let volumes = task.boundVolumes else { return false }
        let isInUse = snapshot.taskSet(onNode: nodeID).contains { other in
            other.status.state.isOnNode && other.boundVolumes?.contains(where: volumes.contains) == true
                && !snapshot.has(Service.self, other.serviceID)
        }
        // Its end is no change of this service.
        if isInUse { draft.wake(service.id, at: draft.now + Allocator.retryDelay) }
        return isInUse
    }

    /// Whether the task, or what runs beside it, uses files of its node.
    private static func hasFiles(_ task: ClusterTask, _ draft: Draft) -> Bool {
        let hasMounts = task.spec.containerSpec?.mounts?.contains { $0.type != .tmpfs } ?? false
        return hasMounts || draft.groups.hasLocalVolume(task, draft.snapshot)
    }

    /// Until when a task waits that follows an orphaned one on the same node: that came back after all, and stops the container now. Nobody
    /// hears when it has done so, because reports on orphaned tasks count no more.
    private static func endOfOrphan(before task: ClusterTask, _ draft: Draft) -> Timestamp? {
        guard let nodeID = task.nodeID else { return nil }
        let former = draft.snapshot.taskSet(onNode: nodeID).filter {
            $0.serviceID == task.serviceID && $0.createdAt < task.createdAt && Slot.key(of: $0) == Slot.key(of: task)
        }
        guard let last = former.max(by: { $0.createdAt < $1.createdAt }), last.status.state == .orphaned else {
            return nil
        }
        // When the task became ready, its node knew of both.
        let end = max(task.createdAt, task.status.timestamp) + stopLimit(of: last)
        return end > draft.now && end - draft.now <= stopLimit(of: last) ? end : nil
    }

    /// Nil for a task that holds nothing up.
    private static func deadline(of task: ClusterTask, in service: Service, _ draft: inout Draft) -> Timestamp? {
        // Two of them must never run, whatever the managers know of the first one.
        if service.spec.waitsForLostNode || draft.snapshot.isBound(task) { return draft.now + Defaults.stopTimeout }
        guard task.nodeID.flatMap({ draft.snapshot.read(Node.self, $0) { $0.status.state != .down } }) == true else {
            // Should the node come back, it hears only then that the task is to stop.
            draft.stops.forget(task.id)
            return nil
        }
        let begin = draft.stops.begin(of: task.id, at: draft.monotonic)
        // Its requests get the grace period before its node is told.
        let held = task.routing == nil ? .zero : stopLimit(of: task)
        let limit = held + stopLimit(of: task) + membersLimit(of: task, draft.snapshot)
        let rest = begin + limit + Defaults.stopTimeout - draft.monotonic
        return rest > .zero ? draft.now + rest : nil
    }

    private static func stopLimit(of task: ClusterTask) -> Duration {
        task.spec.stopLimit ?? Defaults.stopGrace
    }

    /// Tasks that use its network stop before it does.
    private static func membersLimit(of task: ClusterTask, _ snapshot: Snapshot) -> Duration {
        guard let nodeID = task.nodeID else { return .zero }
        let members = snapshot.taskSet(onNode: nodeID).filter { $0.mainTask?.id == task.id && $0.status.state.isOnNode }
        return members.map(stopLimit).max() ?? .zero
    }
}

/// How many tasks of a replicated job may still start, in each of its runs. Those of an earlier run that still stop count as well.
private struct JobRoom {
    private let atOnce: Int
    private var taken: [UInt64?: Int] = [:]

    /// Nil for other services.
    init?(_ tasks: [ClusterTask], _ stopping: [SlotKey: Timestamp], in service: Service) {
        guard let atOnce = service.spec.completions?.atOnce else { return nil }
        self.atOnce = atOnce
        var slots = Set(stopping.keys)
        for task in tasks where task.desiredState == .running && !task.status.state.isTerminal {
            if let key = Slot.key(of: task) { slots.insert(key) }
        }
        for key in slots { take(key) }
    }

    func isFull(for key: SlotKey?) -> Bool { taken[key?.run, default: 0] >= atOnce }

    mutating func take(_ key: SlotKey?) { taken[key?.run, default: 0] += 1 }
}
