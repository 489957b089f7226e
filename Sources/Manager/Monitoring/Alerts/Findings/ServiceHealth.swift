import APIClient
import ControlAPI
import Model
import Planning
import Platform
import Releases
import Store

/// Sorts the slots of a service by why they do not serve.
struct ServiceHealth {
    /// A slot that does not serve, or has not for long.
    struct Trouble {
        enum State: Comparable {
            /// Its task is on its way, or has been running for a moment after many failures.
            case recovering
            /// It has no task, or its task cannot go on.
            case stuck
            /// Its tasks end again and again.
            case restarting
        }

        let state: State
        /// The task whose status says most about the cause.
        let task: ClusterTask
    }

    /// The number of slots that serve.
    private(set) var running = 0
    /// The number of slots that should serve.
    private(set) var wanted = 0
    /// The worst slot; nil if all is well.
    private(set) var trouble: Trouble?
    /// The last task in which the kernel killed a process for lack of memory.
    private(set) var outOfMemory: ClusterTask?
    /// Whether a task has reported a `FirstStart`.
    private(set) var hasFirstStart = false

    init(of service: Service, in snapshot: Snapshot, _ limits: AlertLimits, _ time: inout SurveyTime) {
        let tasks = snapshot.taskSet(ofService: service.id)
        var (all, serving, failed) = (Set<SlotKey>(), Set<SlotKey>(), Set<SlotKey>())
        var filled = Set<SlotKey>()
        // Only the tasks of slots in trouble are copied: a service may have a hundred thousand.
        tasks.each { task in
            guard task.desiredState != .remove, let key = Slot.key(of: task) else { return }
            all.insert(key)
            if task.status.containerStatus?.firstStart != nil { hasFirstStart = true }
            if task.desiredState <= .running { filled.insert(key) }
            if task.isServing, task.nodeID.map(snapshot.isUp) == true { serving.insert(key) }
            if RestartPolicy.hasEnded(task) || task.quickEnds != nil { failed.insert(key) }
            if let killedAt = task.lastMemoryKill, task.specVersion == service.specVersion,
                killedAt > outOfMemory?.lastMemoryKill ?? .zero
            {
                outOfMemory = task
            }
        }
        (running, wanted) = (serving.count, serving.count)
        var suspect = all.subtracting(serving).union(failed)
        // Slots that were scaled away keep their history.
        if let replicas = service.spec.mode?.replicated?.replicas, filled.count >= replicas {
            suspect.formIntersection(filled)
        }
        guard !suspect.isEmpty else { return }
        for slot in Slot.group(tasks.filter { Slot.key(of: $0).map(suspect.contains) == true }) {
            // A global service has no place for the task of a node that is down or drained, and the node has its own alert.
            if let id = slot.nodeID, snapshot.read(Node.self, id, { $0.status.state == .down || $0.isDrained }) ?? true
            {
                continue
            }
            let isServing = serving.contains(slot.key)
            guard
                let found = Self.restarts(in: slot, of: service, limits, &time)
                    ?? (isServing ? nil : Self.wait(in: slot, of: service, limits, &time))
            else { continue }
            if !isServing { wanted += 1 }
            // A task that runs for a moment between two crashes does not serve.
            if isServing, found.state == .recovering { running -= 1 }
            if trouble.map({ $0.state < found.state }) ?? true { trouble = found }
        }
    }

    private static func restarts(in slot: Slot, of service: Service, _ limits: AlertLimits, _ time: inout SurveyTime)
        -> Trouble?
    {
        guard !service.spec.runsToCompletion, !isPeriodic(slot, of: service), let task = slot.active.last else {
            return nil
        }
        let ended = slot.tasks.filter { RestartPolicy.hasEnded($0) && $0.specVersion == task.specVersion }
        let slow = ended.filter { $0.status.state != .complete && !RestartPolicy.endedSoon($0) }
            .suffix(limits.count(.restarts))
        if slow.count == limits.count(.restarts), let first = slow.first, let last = slow.last,
            time.isRecent(first.updatedAt, within: limits.duration(.restartWindow))
        {
            return Trouble(state: .restarting, task: last)
        }
        guard task.quickEnds ?? 0 >= RestartPolicy.plainRestarts else { return nil }
        guard task.status.state == .running else { return Trouble(state: .restarting, task: ended.last ?? task) }
        let isProbation = time.isRecent(task.updatedAt, within: RestartPolicy.quickEnd)
        return isProbation ? Trouble(state: .recovering, task: ended.last ?? task) : nil
    }

    /// Why a slot does not serve; nil if it need not.
    private static func wait(in slot: Slot, of service: Service, _ limits: AlertLimits, _ time: inout SurveyTime)
        -> Trouble?
    {
        guard let task = slot.active.last else {
            guard let last = slot.newest, last.status.state != .complete, !service.spec.runsToCompletion else {
                return nil
            }
            // The planners end the slots of global services and of members when these have no place there any more.
            let isGivenUp = (slot.nodeID != nil || service.spec.group != nil) && !RestartPolicy.hasEnded(last)
            return isGivenUp ? nil : Trouble(state: .stuck, task: last)
        }
        if task.status.state < .assigned && task.status.error != nil || task.volumeWait != nil {
            return Trouble(state: .stuck, task: task)
        }
        guard !service.spec.runsToCompletion, !isPeriodic(slot, of: service) else { return nil }
        if service.isHeldBySleep, task.status.state == .ready { return nil }
        let woken = task.isForWaking == true ? service.sleep?.since : nil
        // Requests wait no longer than this for a service to wake.
        let limit = woken == nil ? limits.duration(.start) : min(limits.duration(.start), SleepPolicy.Limits.start)
        let isStarting = time.isRecent(max(task.createdAt, task.notBefore ?? .zero, woken ?? .zero), within: limit)
        return Trouble(state: isStarting ? .recovering : .stuck, task: task)
    }

    /// Whether the slot's tasks complete and are restarted after a long delay, which is how Swarm users run periodic work.
    private static func isPeriodic(_ slot: Slot, of service: Service) -> Bool {
        RestartPolicy.delay(in: service, after: nil) >= RestartPolicy.quickEnd
            && slot.tasks.last(where: RestartPolicy.hasEnded)?.status.state == .complete
    }
}
