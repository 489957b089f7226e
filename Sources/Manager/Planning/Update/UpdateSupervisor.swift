import Model
import Platform
import RouteLabels
import Store

/// Replaces tasks made of an older spec, a few slots at a time, and watches how the new ones do. All it knows of an
/// update under way stands in the service and its tasks, so a new leader carries on where the old one was.
struct UpdateSupervisor {
    private enum Progress {
        /// Only tasks of an older spec.
        case outdated
        /// The new task is there, but it does not run yet, or the old one is still to go, or the delay after it runs.
        case underWay
        /// The same, but the new task has no place as long as the old ones are there, as far as is known.
        case waiting(RoomForBoth.Wait)
        case done

        var isDone: Bool { if case .done = self { true } else { false } }
    }

    /// How long a task may fail its first readiness check before an update takes it for stuck.
    static let warmUp: Duration = .seconds(30)

    let service: Service
    let plan: UpdatePlan
    /// The ID of the task that leads the service, if it has a leader check.
    var leaderID: String?

    static func plan(_ serviceID: String, _ draft: inout Draft) {
        guard let service = draft.snapshot.get(Service.self, serviceID) else { return }
        // Nothing is to be compared where all tasks are of this version.
        if service.updateStatus == nil, service.serving == nil,
            !draft.snapshot.taskSet(ofService: serviceID).contains(where: { $0.specVersion != service.specVersion })
        {
            return
        }
        // A node has found that the old and the new task are database servers on the same files.
        let sharesFiles = draft.snapshot.taskSet(ofService: serviceID).contains { task in
            task.awaitedTask != nil && !service.spec.allowsSharedVolumes
                && !TaskFactory.isDirty(task, in: service, draft.snapshot)
        }
        let mayOverlap = !sharesFiles && draft.groups.mayOverlap(service, draft.snapshot)
        var supervisor = UpdateSupervisor(service: service, plan: UpdatePlan(service, mayOverlap: mayOverlap))
        if service.spec.hasLeaderCheck { supervisor.leaderID = draft.snapshot.leader(ofService: serviceID)?.id }
        if sharesFiles, service.serving?.until != nil {
            // The blue-green update goes on as a rolling one.
            supervisor.write(&draft) { $0.serving = nil }
            draft.wake(serviceID, at: draft.now)
        } else if mayOverlap || service.serving != nil, supervisor.isSideBySide(draft) {
            supervisor.advanceSideBySide(&draft)
        } else {
            supervisor.advance(&draft)
        }
    }

    private func advance(_ draft: inout Draft) {
        let slots = slots(draft)
        guard !service.isUpdatePaused else { return watchCanaries(slots, &draft) }
        var underWay = 0
        // They count towards the parallelism, or two updates in a group could take all of its slots out of service.
        var interrupted =
            plan.startsFirst ? [] : draft.groups.slotsInterrupted(byOthersThan: service.id, in: draft.snapshot)
        var outdated: [Slot] = []
        var waiting: [RoomForBoth.Wait] = []
        var setbacks: [Setback] = []
        for slot in slots {
            let progress = progress(of: slot, &draft)
            if !progress.isDone, let setback = setback(in: slot, draft) {
                setbacks.append(setback)
                interrupted.remove(slot.key)
                continue
            }
            switch progress {
            case .outdated: outdated.append(slot)
            case .underWay:
                underWay += 1
                interrupted.remove(slot.key)
            case .waiting(let wait):
                underWay += 1
                interrupted.remove(slot.key)
                waiting.append(wait)
            case .done: break
            }
        }
        guard isUnderWay || !outdated.isEmpty || underWay > 0 && service.updateStatus != nil else { return }
        if isUnderWay, failed(slots, &draft) { return }
        if !outdated.isEmpty { noteStart(slotCount: slots.count, &draft) }
        let updated = slots.count - outdated.count
        let untried = order(outdated).prefix(plan.canaries.map { max(0, $0 - updated) } ?? outdated.count)
        let delayed = untried.isEmpty ? 0 : countDelayed(setbacks, &draft)
        let room = plan.parallelism.map { max(0, $0 - underWay - delayed - interrupted.count) } ?? slots.count
        // An interrupted slot has no requests to lose, and may be waiting for this very update.
        let isInterrupted = { (slot: Slot) in interrupted.contains(slot.key) }
        // The leader waits for all other slots, so that its role moves only once.
        let due = untried.filter { !leads($0) || underWay == 0 && untried.count == 1 }
        // The new tasks may need these slots to become ready. They use up the room, so that no more serving tasks stop than otherwise.
        let stuck = Set(due.filter { !isInterrupted($0) && isStuck($0, &draft) }.map(\.key))
        let isFree = { (slot: Slot) in isInterrupted(slot) || stuck.contains(slot.key) }
        replace(due.filter(isFree) + due.filter { !isFree($0) }.prefix(max(0, room - stuck.count)), &draft)
        for setback in setbacks.filter(\.needsRetry).prefix(max(0, room - untried.count)) { retry(setback, &draft) }
        // What holds up the new tasks may change without a word of this service.
        if !waiting.isEmpty { draft.wake(service.id, at: draft.now + Allocator.retryDelay) }
        // Another slot that gets on may make room yet.
        if !waiting.isEmpty, waiting.count == underWay { stopFirst(waiting, &draft) }
        guard isUnderWay, underWay == 0, untried.isEmpty else { return }
        if !setbacks.isEmpty {
            if setbacks.allSatisfy(\.isFinal) { pause(for: setbacks.map(\.task), of: slots.count, &draft) }
        } else if outdated.isEmpty, !service.needsPromotion {
            complete(slots, &draft)
        } else {
            awaitPromotion(slots, updated: updated, &draft)
        }
    }

    /// Records in the service that an update is under way, and whether it has a canary stage.
    private func noteStart(slotCount: Int, _ draft: inout Draft) {
        var status = service.updateStatus
        if !isUnderWay {
            // After a completed update, this one is for nodes that were away.
            status = .routine(UpdateState.updating, startedAt: draft.now, completedAt: status?.completedAt)
        }
        if let canaries = plan.canaries, canaries < slotCount { status?.hasCanaryStage = true }
        setStatus(status, &draft)
    }

    var isUnderWay: Bool { UpdateState.isUnderWay(service.updateStatus?.state) }

    /// Slots that the update is about.
    func slots(_ draft: Draft) -> [Slot] {
        var slots = Slot.group(draft.snapshot.tasks(ofService: service.id))
        if service.spec.group != nil { slots = slots.flatMap(Self.splitByMainTask) }
        return slots.filter { ($0.hasActive || $0.isSettled(for: service)) && mayChange($0, draft) }
    }

    /// A blue-green update gives the main service two tasks in a slot, and either may stay. The member's tasks beside each of them
    /// are updated separately.
    private static func splitByMainTask(_ slot: Slot) -> [Slot] {
        Set(slot.tasks.compactMap(\.mainTask?.id)).sorted().map { id in
            Slot(key: slot.key, tasks: slot.tasks.filter { $0.mainTask?.id == id })
        }
    }

    /// Where there is no room for both, the old tasks stop first after all.
    private func stopFirst(_ waiting: [RoomForBoth.Wait], _ draft: inout Draft) {
        let blocked = RoomForBoth.blocked(waiting, draft)
        guard !blocked.isEmpty else { return }
        for wait in blocked {
            if wait.new.replaces == nil, wait.new.status.state == .pending, let old = wait.old.last {
                draft.hold(wait.new, behind: old)
            } else {
                // It cannot be prepared before the old tasks are gone.
                for task in wait.old { draft.desire(.shutdown, of: task) }
            }
        }
        guard plan.startsFirst else { return }
        var status = draft.snapshot.get(Service.self, service.id)?.updateStatus
        status?.message = UpdateState.stopsFirst
        setStatus(status, &draft)
    }

    // MARK: One slot

    /// Whether the node of a global service's slot takes new tasks of it. A slot elsewhere is updated once its node does again,
    /// and holds nothing up until then. Nor does a task of a group change whose main task is gone.
    private func mayChange(_ slot: Slot, _ draft: Draft) -> Bool {
        if service.spec.group != nil, let main = slot.newest?.mainTask {
            guard let task = draft.snapshot.get(ClusterTask.self, main.id), task.desiredState <= .running,
                !task.status.state.isTerminal
            else { return false }
        }
        guard let nodeID = slot.nodeID else { return true }
        guard let node = draft.snapshot.get(Node.self, nodeID) else { return false }
        return node.status.state != .down && node.isActive && service.fits(on: node)
    }

    private func progress(of slot: Slot, _ draft: inout Draft) -> Progress {
        // The move of a task that is up to date and serves is no part of the update.
        let active = slot.active.filter { task in
            Succession.origin(of: task, in: draft.snapshot).map {
                isDirty($0, draft) || isDirty(task, draft) || !Succession.isReady($0, draft)
            } ?? true
        }
        guard let last = active.last ?? slot.newest else { return .done }
        guard !isDirty(last, draft) else { return .outdated }
        // One beside another main task goes with that one.
        let old = active.dropLast().filter {
            $0.id == last.replaces || $0.mainTask?.id == last.mainTask?.id && isDirty($0, draft)
        }
        if !old.isEmpty {
            for task in old { Succession.handOver(from: task, to: last, &draft) }
            return RoomForBoth.Wait(last, besides: old).map(Progress.waiting) ?? .underWay
        }
        // A leader also waits for the slots that were added together with the update, before that has a status.
        guard service.updateStatus != nil || leaderID != nil else { return .done }
        guard slot.hasActive else { return .done }
        guard last.status.state == .running, last.desiredState == .running, last.status.failedReadiness == nil,
            !draft.groups.isMissing(beside: last, in: draft.snapshot)
        else { return .underWay }
        guard plan.delay > .zero, let startedAt = service.updateStatus?.startedAt, last.createdAt >= startedAt else {
            return .done
        }
        let end = Self.start(of: last, draft.now) + plan.delay
        guard end > draft.now else { return .done }
        draft.wake(service.id, at: end)
        return .underWay
    }

    /// Whether the tasks of a slot have never served and are not about to: they find no node, or do not become ready.
    private func isStuck(_ slot: Slot, _ draft: inout Draft) -> Bool {
        slot.hasActive
            && slot.active.allSatisfy { task in
                let status = task.status
                if status.state == .pending { return status.error != nil && status.reason != .awaitsVolume }
                guard status.state == .starting, task.spec.checks?.readiness != nil, task.runningFirstStart == nil
                else { return false }
                let end = Self.start(of: task, draft.now) + Self.warmUp
                if end > draft.now { draft.wake(service.id, at: end) }
                return end <= draft.now
            }
    }

    func replace(_ slots: [Slot], _ draft: inout Draft) {
        for slot in slots { replace(slot, &draft) }
    }

    private func replace(_ slot: Slot, _ draft: inout Draft) {
        let active = slot.active
        // The update was taken back before the old task stopped: that task stays.
        if let kept = active.last(where: { $0.status.state == .running && !isDirty($0, draft) }) {
            for other in active where other.id != kept.id { draft.desire(.shutdown, of: other) }
            return
        }
        var task = TaskFactory.make(
            for: service, slot: slot.number, nodeID: slot.nodeID, after: slot.newest, &draft)
        // Only a task that runs is worth keeping, and only one.
        let kept = active.last { $0.status.state == .running }
        if !plan.startsFirst { task.replaces = kept?.id }
        for old in active where old.id != kept?.id { draft.desire(.shutdown, of: old) }
        draft.put(task)
    }

    /// The order of replacement: broken tasks first, and the leader last. Canaries of an abandoned version give way to those of the next.
    private func order(_ slots: [Slot]) -> [Slot] {
        let age = { (slot: Slot) in plan.canaries == nil ? 0 : slot.active.last?.specVersion?.index ?? 0 }
        return slots.sorted { left, right in
            (rank(left), age(right), left.key) < (rank(right), age(left), right.key)
        }
    }

    private func rank(_ slot: Slot) -> Int {
        if leads(slot) { return 2 }
        return slot.active.contains { $0.status.state == .running && $0.status.failedReadiness == nil } ? 1 : 0
    }

    private func leads(_ slot: Slot) -> Bool { leaderID != nil && slot.active.contains { $0.id == leaderID } }

    func isDirty(_ task: ClusterTask, _ draft: Draft) -> Bool { TaskFactory.isDirty(task, in: service, draft.snapshot) }

    // MARK: The whole

    /// Looks for new tasks that ended during the update, or answered with errors; true when the update stops for it.
    func failed(_ slots: [Slot], _ draft: inout Draft) -> Bool {
        if let rate = service.updateStatus?.errorRate {
            stop("because \(rate)", rollsBack: !plan.isRollback, &draft)
            return true
        }
        guard plan.failureAction != .carryOn else { return false }
        let failures = slots.compactMap { failedTasks(in: $0, draft).first }
        let tried = min(plan.canaries ?? slots.count, slots.count)
        guard let first = failures.first, tried > 0, Double(failures.count) / Double(tried) > plan.maxFailureRatio
        else { return false }
        let exit = first.status.containerStatus?.exitCode.map { "exit status \($0)" }
        let cause =
            first.status.error.flatMap { $0.lines.first.map(String.init) } ?? exit
            ?? "it is \(first.status.state.rawValue)"
        // A node's refusal ends with the commands that resolve it.
        let length = first.status.state == .rejected ? 1_500 : 300
        stop(
            "due to failure or early termination of task \(first.id): \(cause.prefix(length))", taskID: first.id,
            rollsBack: plan.failureAction == .rollback,
            &draft)
        return true
    }

    /// Takes the update back, or pauses it.
    private func stop(_ reason: String, taskID: String? = nil, rollsBack: Bool, _ draft: inout Draft) {
        // A version that all other nodes have had since then is not taken back for one that returns.
        let mayRollBack = rollsBack && service.updateStatus?.completedAt == nil
        let former = mayRollBack ? service.previousSpec : nil
        // Its tasks could not start: better keep what still runs.
        let obstacle = former.flatMap { self.obstacle(toReturnTo: $0, draft.snapshot) }
        guard let previous = former, obstacle == nil else {
            var status = service.updateStatus
            status?.state = plan.isRollback ? UpdateState.rollbackPaused : UpdateState.paused
            status?.message = "\(plan.isRollback ? "rollback" : "update") paused \(reason)"
            if let obstacle { status?.message? += ". The previous version \(obstacle)" }
            status?.errorRate = nil
            return setStatus(status, &draft)
        }
        var reverted = draft.snapshot.get(Service.self, service.id) ?? service
        // The version that failed is not one to go back to.
        reverted.previousSpec = nil
        reverted.spec = previous.keepingProtections(of: service.spec, isAutomatic: true)
        // The number of replicas is no part of a version.
        reverted.spec.mode = service.spec.mode
        (reverted.specVersion, reverted.specBase) = (service.version, service.version)
        reverted.promotedVersion = service.version
        reverted.updateStatus = UpdateStatus(
            state: UpdateState.rollbackStarted, startedAt: draft.now, message: "update rolled back \(reason)")
        reverted.updateStatus?.isAutomaticRollback = true
        draft.put(reverted)
        draft.noteVersion(of: reverted, after: service, "rollback \(reason)", failure: .init(reason, taskID: taskID))
        draft.wake(service.id, at: draft.now)
    }

    private func obstacle(toReturnTo spec: ServiceSpec, _ snapshot: Snapshot) -> String? {
        let missing = VersionHistory.missing(spec, in: snapshot)
        guard missing.isEmpty else { return "needs objects that were removed: \(missing.joined(separator: ", "))" }
        do { try RouteClaims.check(rollbackOf: service, to: spec, in: snapshot) } catch {
            return "cannot be restored: \(error)"
        }
        return nil
    }

    /// The new tasks of a slot that failed during the update, oldest first.
    func failedTasks(in slot: Slot, _ draft: Draft) -> [ClusterTask] {
        guard let startedAt = service.updateStatus?.startedAt else { return [] }
        return slot.tasks.filter {
            $0.status.state != .complete && RestartPolicy.hasEnded($0) && $0.createdAt >= startedAt
                && !isDirty($0, draft) && !Self.wasReplaced($0, in: slot)
        }
    }

    /// Whether the task had a successor before its end was reported: its node was lost, and said later what had become of it.
    private static func wasReplaced(_ task: ClusterTask, in slot: Slot) -> Bool {
        slot.tasks.contains {
            $0.specVersion == task.specVersion && $0.createdAt > task.createdAt && $0.createdAt < task.updatedAt
        }
    }

    /// All slots are of the present spec: done once the last of them has run for the monitor's time.
    func complete(_ slots: [Slot], _ draft: inout Draft) {
        guard havePassedMonitor(slots.compactMap { $0.active.last }, &draft) else { return }
        let now = draft.now
        write(&draft) { service in
            service.updateStatus?.state = plan.isRollback ? UpdateState.rollbackCompleted : UpdateState.completed
            service.updateStatus?.completedAt = now
            service.updateStatus?.message = plan.isRollback ? "rollback completed" : "update completed"
            // A node that comes back later gets the version without being a canary.
            if plan.canaries != nil { service.promotedVersion = service.specVersion }
        }
    }

    /// Whether the tasks of the update have run for the monitor's time. If not, the service is looked at again then.
    func havePassedMonitor(_ tasks: [ClusterTask], _ draft: inout Draft) -> Bool {
        guard let startedAt = service.updateStatus?.startedAt else { return false }
        let new = tasks.filter { $0.createdAt >= startedAt }
        guard !new.contains(where: { $0.status.containerStatus?.awaitsSecondAnswer == true }) else { return false }
        guard let last = new.map({ Self.start(of: $0, draft.now) }).max(), last + plan.monitor > draft.now else {
            return true
        }
        draft.wake(service.id, at: last + plan.monitor)
        return false
    }

    /// Since when a task is what it is. Where its node's clock is ahead, the time counts at which the leader heard of it, and where that
    /// is ahead as well, nothing is waited for.
    static func start(of task: ClusterTask, _ now: Timestamp) -> Timestamp {
        if task.status.timestamp <= now { return task.status.timestamp }
        return task.updatedAt <= now ? task.updatedAt : .zero
    }

    func setStatus(_ status: UpdateStatus?, _ draft: inout Draft) { write(&draft) { $0.updateStatus = status } }

    func write(_ draft: inout Draft, _ change: (inout Service) -> Void) {
        guard var current = draft.snapshot.get(Service.self, service.id) else { return }
        change(&current)
        draft.put(current)
    }
}
