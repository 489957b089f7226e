import Model
import Platform
import Store

/// Takes tasks off the nodes that they have to leave, whatever the `Departure`.
///
/// A task that serves is *moved*: it gets a successor in its slot (`ClusterTask.movesFrom`), and `Succession` stops it when that is ready.
/// Until then the move can be cancelled, and a task without another place keeps running. All of this is in the tasks, so a new leader
/// continues where the last one was.
struct MovePlanner {
    enum Limits {
        /// The number of failed successors after which a task counts as one that cannot move. The attempts go on.
        static let attempts = 3
        /// The delay after the first failed successor. It doubles with each further one.
        static let firstRetry: Duration = .seconds(2)
        static let longestRetry: Duration = .seconds(60)
        /// How long a node that returns has to report that its containers are gone, as they are after a reboot.
        static let report: Duration = .seconds(1)
    }

    /// A serving task that has to leave, and the newest task that is to follow it. That one may have failed.
    private struct Move {
        let old: ClusterTask
        let departure: Departure
        let slot: Slot
        let successor: ClusterTask?
    }

    private let service: Service
    /// The order and parallelism of the service's updates.
    private let plan: UpdatePlan

    static func plan(_ service: Service, _ draft: inout Draft) {
        var rules = DepartureRules(service, draft)
        var departures: [String: Departure] = [:]
        var concerned: [ClusterTask] = []
        draft.snapshot.taskSet(ofService: service.id).each { task in
            let departure = rules.departure(of: task)
            if let departure { departures[task.id] = departure }
            if departure != nil || task.movesFrom != nil || task.status.reason == .cannotMove { concerned.append(task) }
        }
        if let instant = rules.nextDeadline { draft.wake(service.id, at: instant) }
        for task in concerned {
            if departures[task.id] == nil { note(nil, on: task, &draft) }
            if let old = task.movesFrom.flatMap({ draft.snapshot.get(ClusterTask.self, $0) }), departures[old.id] == nil
            {
                cancelIfNeedless(task, after: old, in: service, &draft)
            }
        }
        guard !departures.isEmpty else { return }
        MovePlanner(service: service, plan: Succession.movePlan(of: service, draft.groups, draft.snapshot))
            .takeAway(concerned.compactMap { task in departures[task.id].map { (task, $0) } }, &draft)
    }

    private func takeAway(_ leaving: [(task: ClusterTask, departure: Departure)], _ draft: inout Draft) {
        var moving: [String: Departure] = [:]
        for (task, departure) in leaving {
            if departure == .orphaned {
                orphan(task, &draft)
            } else if departure == .rebalance || canMove(task, for: departure, draft) {
                moving[task.id] = departure
            } else {
                stop(task, for: departure, &draft)
            }
        }
        guard !moving.isEmpty else { return }
        let numbers = Set(leaving.map(\.task.slot))
        let slots = Slot.group(draft.tasks(of: service.id) { numbers.contains($0.slot) })
        let moves = slots.compactMap { advance($0, moving, &draft) }
        for move in moves where move.departure == .silence {
            if RestartPolicy.wantsReplacement(of: move.old, in: service) { succeed(move, &draft) }
            Self.note(nil, on: move.old, &draft)
        }
        // `Rebalancer` creates its successors, and ends the moves that fail.
        takeTurns(moves.filter { $0.departure != .silence && $0.departure != .rebalance }, &draft)
    }

    // MARK: Tasks that stop without a successor

    /// Whether the task has requests to lose, and a successor can be made ready while it runs.
    private func canMove(_ task: ClusterTask, for departure: Departure, _ draft: Draft) -> Bool {
        guard service.spec.replicas != nil, !service.spec.isOneTimeCommand, !service.spec.isStopped,
            !service.isHeldBySleep, task.runsAsDesired, service.serves(task)
        else { return false }
        let snapshot = draft.snapshot
        if task.nodeID.map(snapshot.isUp) == true {
            return !(departure == .eviction && snapshot.isBound(task)) && !snapshot.needsDetaching(task)
        }
        // The node may return after its successor has written to other data.
        return departure != .eviction && task.spec.clusterMounts.isEmpty && !draft.groups.hasLocalVolume(task, snapshot)
    }

    /// The orchestrator fills the slot again.
    private func stop(_ task: ClusterTask, for departure: Departure, _ draft: inout Draft) {
        if Succession.origin(of: task, in: draft.snapshot) != nil { return draft.desire(.remove, of: task) }
        // The restart policy must not end a task that only has to change its node.
        guard StopOrder.stop(task, &draft), !RestartPolicy.wantsReplacement(of: task, in: service),
            departure != .silence, service.spec.replicas != nil, !service.spec.isOneTimeCommand,
            !draft.snapshot.isBound(task),
            let slot = Slot.group(draft.tasks(of: service.id) { $0.slot == task.slot }).first, !slot.hasActive
        else { return }
        draft.put(TaskFactory.make(for: service, slot: task.slot, nodeID: nil, after: slot.newest, &draft))
    }

    private func orphan(_ task: ClusterTask, _ draft: inout Draft) {
        guard task.status.state >= .assigned else { return draft.desire(.shutdown, of: task) }
        guard var task = draft.snapshot.get(ClusterTask.self, task.id) else { return }
        let isMember = draft.snapshot.read(Node.self, task.nodeID ?? "") { !$0.status.hasLeft } ?? false
        task.status.state = .orphaned
        task.status.timestamp = draft.now
        task.status.message = isMember ? "node was down for 24 hours" : "node left the cluster or was removed"
        task.desiredState = max(task.desiredState, .shutdown)
        draft.put(task)
    }

    // MARK: Moves

    /// Stops the slot's leaving task if its successor is ready. Returns the move if the task still runs.
    private func advance(_ slot: Slot, _ moving: [String: Departure], _ draft: inout Draft) -> Move? {
        var tasks = slot.active.filter { !$0.status.state.isTerminal && service.serves($0) }
        // A successor that has to leave takes over first, unless its node is down.
        for task in tasks.dropFirst() where moving[task.id] != nil && task.nodeID.map(draft.snapshot.isUp) != true {
            draft.desire(.remove, of: task)
            tasks.removeAll { $0.id == task.id }
        }
        guard let old = tasks.first(where: { moving[$0.id] != nil }), let departure = moving[old.id] else { return nil }
        guard old.id == tasks.first?.id else {
            // A paused update leaves both tasks running.
            if service.isUpdatePaused { StopOrder.stop(old, &draft) }
            return nil
        }
        guard let successor = tasks.dropFirst().last else {
            let failed = slot.tasks.last { $0.movesFrom == old.id && RestartPolicy.hasEnded($0) }
            return Move(old: old, departure: departure, slot: slot, successor: failed)
        }
        // The version that made the update pause must not take the place of a task that works.
        if service.isUpdatePaused, successor.status.state < .running, let model = model(after: old, draft),
            successor.specVersion != model.specVersion
        {
            draft.desire(.remove, of: successor)
            return Move(old: old, departure: departure, slot: slot, successor: nil)
        }
        if Succession.handOver(from: old, to: successor, &draft) { return nil }
        // In a full subnet, the successor can only get the address of the old task.
        if departure != .silence, departure != .rebalance, successor.status.state == .new,
            let wait = RoomForBoth.Wait(successor, besides: [old]), !RoomForBoth.blocked([wait], draft).isEmpty,
            StopOrder.stop(old, &draft)
        {
            return nil
        }
        return Move(old: old, departure: departure, slot: slot, successor: successor)
    }

    /// Creates successors as far as the parallelism allows, and deals with the tasks that get none that works.
    private func takeTurns(_ moves: [Move], _ draft: inout Draft) {
        guard !moves.isEmpty else { return }
        let slots = Slot.group(draft.snapshot.tasks(ofService: service.id))
        let retrying = moves.compactMap(\.successor).filter(\.status.state.isTerminal)
        let underWay = slots.compactMap { unfinishedSuccessor(in: $0, draft) } + retrying
        var room = plan.parallelism.map { $0 - underWay.count } ?? moves.count
        let commonObstacle = underWay.lazy.compactMap { [draft] in obstacle(to: $0, draft) }.first
        for move in moves {
            var obstacle = move.successor.map { self.obstacle(to: $0, draft) } ?? commonObstacle
            if move.successor != nil {
                succeed(move, &draft)
            } else if room > 0 || obstacle != nil && move.departure == .eviction {
                room -= 1
                succeed(move, &draft)
                obstacle = nil
            }
            if move.departure == .eviction, obstacle != nil {
                // Its slot needs a task that waits. The orchestrator would ask the restart policy.
                if move.successor?.status.state.isTerminal == false { StopOrder.stop(move.old, &draft) }
                obstacle = nil
            }
            Self.note(obstacle, on: move.old, &draft)
        }
    }

    /// The new task of a slot that a move or an update is replacing, until it has taken over. It may have failed at its start.
    private func unfinishedSuccessor(in slot: Slot, _ draft: Draft) -> ClusterTask? {
        let tasks = slot.active.filter { !$0.status.state.isTerminal && service.serves($0) }
        let failed = slot.newest.flatMap { $0.hasFailed && RestartPolicy.endedSoon($0) ? $0 : nil }
        guard let last = tasks.last ?? failed,
            last.movesFrom != nil || UpdateState.isUnderWay(service.updateStatus?.state)
        else { return nil }
        return tasks.count > 1 || !Succession.isReady(last, draft) ? last : nil
    }

    /// Why a successor is not expected to become ready; nil while it is.
    private func obstacle(to successor: ClusterTask, _ draft: Draft) -> String? {
        let status = successor.status
        if status.state < .assigned, let error = status.error,
            status.reason == nil || status.reason == .volumeNeedsPerson
        {
            // A node that has yet to connect to a new leader may have capacity.
            let isNodeAwaited = draft.snapshot.contains(Node.self) { $0.isActive && $0.status.isDoubted }
            return isNodeAwaited ? nil : error
        }
        let failures = (successor.quickEnds ?? 0) + (status.state.isTerminal ? 1 : 0)
        // Once the old task has stopped, further attempts are up to the restart policy.
        let isLastAttempt =
            status.state.isTerminal && Succession.origin(of: successor, in: draft.snapshot) == nil
            && !RestartPolicy.wantsReplacement(of: successor, in: service)
        guard failures >= Limits.attempts || isLastAttempt, !Succession.isReady(successor, draft) else { return nil }
        return
            "the new tasks of its service fail. Run 'clusterctl service ps --all \(successor.serviceName)' to see why"
    }

    /// Creates the move's successor, unless it has one or the last one has failed a moment ago.
    private func succeed(_ move: Move, _ draft: inout Draft) {
        var failures: Int?
        if let last = move.successor {
            guard last.status.state.isTerminal else { return }
            let earlier = last.quickEnds ?? 0
            let delay = min(Limits.firstRetry * (1 << min(earlier, 8)), Limits.longestRetry)
            guard !draft.waits(for: delay, after: last.updatedAt, service.id) else { return }
            failures = earlier + 1
        }
        var task = Succession.successor(
            of: move.old, in: move.slot, of: service, like: model(after: move.old, draft), &draft)
        task.quickEnds = failures
        // Nothing can stop a task on a silent node, so there is nothing to wait for.
        let startsFirst =
            move.departure == .silence || Succession.movesStartFirst(service, draft.groups, draft.snapshot)
        if !startsFirst { task.replaces = move.old.id }
        draft.put(task)
    }

    /// The task itself if its successor must keep its version, because an update is paused or staged. Nil for the current version.
    private func model(after old: ClusterTask, _ draft: Draft) -> ClusterTask? {
        guard
            service.serving != nil
                || (service.isUpdatePaused || service.isStaged) && TaskFactory.isDirty(old, in: service, draft.snapshot)
        else { return nil }
        var spec = service.spec
        spec.taskTemplate = old.spec
        return VersionHistory.missing(spec, in: draft.snapshot).isEmpty ? old : nil
    }

    /// Removes the successor of a task that no longer has to leave, or that has finished its work meanwhile.
    private static func cancelIfNeedless(
        _ successor: ClusterTask, after old: ClusterTask, in service: Service, _ draft: inout Draft
    ) {
        if Succession.origin(of: successor, in: draft.snapshot) != nil {
            if [.starting, .running].contains(successor.status.state), successor.desiredState == .running,
                let returned = draft.snapshot.read(Node.self, old.nodeID ?? "", \.updatedAt),
                draft.waits(for: Limits.report, after: returned, service.id)
            {
                return
            }
            draft.desire(.remove, of: successor)
        } else if successor.desiredState == .ready, RestartPolicy.hasEnded(old),
            !RestartPolicy.wantsReplacement(of: old, in: service)
        {
            draft.desire(.remove, of: successor)
        }
    }

    /// Records in a task why it keeps running on a node that it should leave, or that this no longer applies.
    private static func note(_ obstacle: String?, on task: ClusterTask, _ draft: inout Draft) {
        guard obstacle != nil || task.status.reason == .cannotMove,
            var task = draft.snapshot.get(ClusterTask.self, task.id)
        else { return }
        task.status.note(obstacle.map { TaskNote("cannot move: \($0)", .cannotMove) })
        draft.put(task)
    }
}

extension ClusterTask {
    fileprivate var hasFailed: Bool { RestartPolicy.hasEnded(self) && status.state != .complete }
}

extension Draft {
    /// Whether `delay` has yet to pass after `instant`. If so, the service is planned again then. An instant in the future is from a
    /// leader whose clock ran ahead, and is not waited for.
    fileprivate mutating func waits(for delay: Duration, after instant: Timestamp, _ serviceID: String) -> Bool {
        guard instant <= now, now < instant + delay else { return false }
        wake(serviceID, at: instant + delay)
        return true
    }
}
