import APIClient
import Model
import Platform
import Store

/// The records of tasks that end by themselves or go to other nodes.
extension TimelineDerivation {
    /// The limit of slots of one service that are remembered between leaving a node and getting the next one.
    private static let leavingSlotLimit = 1_000

    mutating func record(from old: ClusterTask?, to task: ClusterTask) -> TimelineRecord? {
        // The planners create and assign most tasks in one write.
        let oldState = old?.status.state ?? .new
        let ended = { [self] in
            Self.record(ofEnded: task, labels: services[task.serviceID]?.labels, on: task.nodeID.map(name(ofNode:)))
        }
        guard !oldState.isTerminal else { return old?.awaitsRestartDecision == true ? ended() : nil }
        if let old, old.desiredState <= .running, task.desiredState > .running,
            let record = record(ofStopped: task)
        {
            return record
        }
        if oldState < .assigned, task.status.state == .assigned { return record(ofAssigned: task) }
        guard task.status.state.isTerminal else { return record(ofKillsIn: task, since: old) }
        return ended() ?? record(ofKillsIn: task, since: old)
    }

    /// The record of processes that the kernel has killed in a task that survived it.
    private func record(ofKillsIn task: ClusterTask, since old: ClusterTask?) -> TimelineRecord? {
        guard let total = task.status.memoryKills, total != old?.status.memoryKills,
            DrillName.drillID(in: task.serviceName) == nil
        else { return nil }
        let node = name(ofNode: task.nodeID ?? "")
        var record = Self.record(
            .outOfMemory, of: task, at: task.updatedAt, labels: services[task.serviceID]?.labels,
            "A process of task \(task.serviceName).\(task.slot.map(String.init) ?? node) was killed for lack of memory on \(node) "
                + Self.memoryCause(of: task) + (total > 1 ? ". The total is \(total) since the task started" : ""))
        record.entry.id += "/kills/\(total)/\(task.updatedAt.seconds)"
        record.entry.node = node
        record.entry.severity = .warning
        return record
    }

    private static func memoryCause(of task: ClusterTask) -> String {
        task.exceededMemoryLimit.map { "(its limit is \($0 >> 20) MiB)" } ?? "(the node had none left)"
    }

    /// The record of a task that has failed or ended by itself; nil for other tasks, and for those whose purpose is to end.
    ///
    /// - Parameter labels: those of its service; nil if that is gone.
    static func record(ofEnded task: ClusterTask, labels: [String: String]?, on node: String?) -> TimelineRecord? {
        let state = task.status.state
        let isMeantToEnd =
            task.jobIteration != nil || task.isFinal == true || task.spec.restartPolicy?.condition ?? .any != .any
        let isFailure = state == .failed || state == .rejected
        guard isFailure || state == .complete && !isMeantToEnd && !task.awaitsRestartDecision,
            task.spec.attachment == nil, DrillName.drillID(in: task.serviceName) == nil
        else { return nil }
        let name = "\(task.serviceName).\(task.slot.map(String.init) ?? node ?? "unassigned")"
        let limit = task.spec.resources?.limits?.memoryBytes.flatMap { $0 > 0 ? $0 : nil }
        let place = node.map { " on \($0)" } ?? ""
        let code = task.status.containerStatus?.exitCode
        let event =
            if task.ranOutOfMemory {
                "was killed for lack of memory\(place) \(memoryCause(of: task))"
            } else if let code, state == .complete || task.status.reason == .exited {
                "exited with code \(code)\(place)"
            } else {
                (state == .rejected ? "could not start" : isFailure ? "failed" : "ended") + place
                    + because(task.status.error.map { $0.after(bytes: "task: ").map(String.init) ?? $0 })
            }
        // The node's clock may be wrong, and its report may come late.
        let time = min(max(task.status.timestamp, task.createdAt), task.updatedAt)
        var record = record(
            task.ranOutOfMemory ? .outOfMemory : .restart, of: task, at: time, labels: labels, "Task \(name) \(event)")
        record.entry.node = node
        record.entry.severity = isFailure ? .warning : nil
        record.entry.exitCode = code
        record.task = .init(
            name: name, createdAt: task.createdAt, reason: task.status.error ?? event, memoryLimit: limit)
        return record
    }

    /// The moves of a rebalancing that have ended with this change.
    func records(ofRebalance change: Change) -> [TimelineRecord] {
        guard let old = change.before(Rebalance.self), let new = change.after(Rebalance.self) else { return [] }
        let begun = Set(old.moves.filter { $0.state == .moving }.map(\.successorID))
        return new.moves.filter { $0.isOver && begun.contains($0.successorID) }.compactMap { move in
            guard let service = services[move.serviceID] else { return nil }
            let way = "from \(name(ofNode: move.from)) to \(name(ofNode: move.to))"
            var record = TimelineRecord(
                .move, key: "rebalance/\(move.successorID ?? move.taskID)", at: new.updatedAt, about: service.name,
                for: .init(.task, labels: service.labels),
                move.state == .done
                    ? "Task \(move.taskName) moved \(way) \(move.isAutomatic == true ? "because \(move.reason)" : "to balance the nodes")"
                    : "Task \(move.taskName) could not move \(way)\(Self.because(move.message))")
            record.entry.severity = move.state == .done ? nil : .warning
            record.entry.stack = service.labels[StackLabel.name]
            record.entry.service = service.name
            record.entry.serviceID = move.serviceID
            record.entry.taskID = move.successorID
            record.entry.node = name(ofNode: move.to)
            record.isRepetitive = true
            return record
        }
    }

    /// A move is recorded when the old task is told to stop and the new one has a node, whichever comes last.
    private mutating func record(ofStopped task: ClusterTask) -> TimelineRecord? {
        guard let slot = task.slot else { return nil }
        let successor = services[task.serviceID]?.successors.removeValue(forKey: slot)
        guard task.desiredState == .shutdown, let node = task.nodeID.flatMap({ nodes[$0] }), node.condition != nil
        else { return nil }
        if let successor, successor.movesFrom == task.id {
            return record(ofMove: successor, from: node, at: task.updatedAt)
        }
        if services[task.serviceID]?.leavingSlots.count ?? 0 < Self.leavingSlotLimit {
            services[task.serviceID]?.leavingSlots[slot] = node
        }
        return nil
    }

    private mutating func record(ofAssigned task: ClusterTask) -> TimelineRecord? {
        guard let slot = task.slot else { return nil }
        if let source = services[task.serviceID]?.leavingSlots.removeValue(forKey: slot) {
            return record(ofMove: task, from: source, at: task.updatedAt)
        }
        if task.movesFrom != nil, services[task.serviceID]?.successors.count ?? 0 < Self.leavingSlotLimit {
            services[task.serviceID]?.successors[slot] = task
        }
        return nil
    }

    private func record(ofMove task: ClusterTask, from source: KnownNode, at time: Timestamp) -> TimelineRecord? {
        guard let slot = task.slot, let targetID = task.nodeID, targetID != source.id,
            DrillName.drillID(in: task.serviceName) == nil
        else { return nil }
        let target = name(ofNode: targetID)
        var record = Self.record(
            .move, of: task, at: time, labels: services[task.serviceID]?.labels,
            "Task \(task.serviceName).\(slot) moved to \(target) because \(source.name) was \(source.condition ?? "")")
        record.entry.node = target
        return record
    }

    private static func record(
        _ kind: TimelineEntry.Kind, of task: ClusterTask, at time: Timestamp, labels: [String: String]?, _ text: String
    ) -> TimelineRecord {
        let labels = labels ?? task.labels ?? [:]
        var record = TimelineRecord(
            kind, key: task.id, at: time, about: task.serviceName, for: .init(.task, labels: labels), text)
        record.entry.stack = labels[StackLabel.name]
        record.entry.service = task.serviceName
        record.entry.serviceID = task.serviceID
        record.entry.taskID = task.id
        record.nodeID = task.nodeID
        record.isRepetitive = true
        return record
    }
}

extension ClusterTask {
    /// Whether it has completed without a restart policy, and the planners have not yet decided whether it is `isFinal`.
    fileprivate var awaitsRestartDecision: Bool {
        status.state == .complete && spec.restartPolicy == nil && desiredState <= .running
    }
}
