import Model
package import Planning
import Platform
import Store

/// Takes operations on volumes from phase to phase, stops their tasks, and binds the slots to the target in the end.
///
/// It runs before the other planners. While the tasks are stopped, `VolumePlacement` holds their successors.
package enum OperationPlanner {
    /// How long an operation stays when its nodes have cleaned up, so that clients can read its outcome.
    static let memory: Duration = .seconds(600)

    package static func plan(_ draft: inout Draft) {
        for var operation in draft.snapshot.operations {
            guard !operation.phase.isOver else {
                if draft.snapshot.isSettled(operation), draft.now - operation.updatedAt > memory {
                    draft.delete(operation)
                }
                continue
            }
            if isComplete(operation, draft.snapshot) {
                handOver(operation, &draft)
                DumpPlanner.noteEnd(of: operation, &draft)
                operation.phase = .done
            } else if let reason = failure(of: operation, draft.snapshot) {
                operation.error = reason
                // The target may have replaced some of the volumes.
                if operation.phase == .finishing, operation.loads != nil { DumpPlanner.noteEnd(of: operation, &draft) }
                operation.phase = .failed
                operation.hasTargetFailed = operation.steps[operation.targetID]?.error != nil
            } else {
                advance(&operation, &draft)
            }
            draft.put(operation)
        }
    }

    private static func advance(_ operation: inout VolumeOperation, _ draft: inout Draft) {
        let snapshot = draft.snapshot
        switch operation.kind {
        // `Failover` lets a promotion go on.
        case .promotion: return
        case .move: prepare(move: &operation, snapshot)
        case .restore, .recovery, .conversion, .undo:
            if operation.phase == .waiting || operation.hasCopied && operation.isHeld != true { operation.advance() }
        }
        guard operation.phase == .stopping else { return }
        // The successor of a global task has its node from the start, and is held before it is assigned.
        let globalTasks = snapshot.taskSet(onNode: operation.targetID).filter { [operation] in
            $0.status.state >= .assigned && operation.stops(global: $0, snapshot)
        }
        let tasks = VolumeGroup(of: operation, snapshot).tasks + globalTasks
        for task in tasks where task.mainTask == nil { RestartSupervisor.interrupt(task, &draft) }
        if tasks.isEmpty || operation.course.origin == .backup && hasLostSource(operation, snapshot, at: draft.now) {
            operation.advance()
        }
    }

    /// Takes a move through the phases in which its tasks still run. A node sends one move at a time. The moves of one stack
    /// wait for each other's copies and then stop their tasks together, so that its site pauses once.
    private static func prepare(move: inout VolumeOperation, _ snapshot: Snapshot) {
        let (sourceID, targetID) = (move.sourceID, move.targetID)
        guard move.phase == .waiting || move.hasCopied else { return }
        let others = snapshot.operations.filter { [id = move.id] in
            $0.id != id && $0.course.origin == .source && $0.sourceID == sourceID && !$0.phase.isOver
        }
        let stack = others.isEmpty ? nil : stack(of: move, snapshot)
        let isOfStack = { (other: VolumeOperation) in stack != nil && Self.stack(of: other, snapshot) == stack }
        if move.phase == .waiting {
            if !others.contains(where: { $0.isUnderWay && !($0.hasCopied && isOfStack($0)) }) { move.advance() }
        } else if [sourceID, targetID].allSatisfy({ snapshot.read(Node.self, $0, \.status.state) == .ready }),
            !others.contains(where: { [.waiting, .copying].contains($0.phase) && !$0.hasCopied && isOfStack($0) })
        {
            // The copy may have taken hours.
            move.error = objection(to: move, snapshot)
            if move.error == nil { move.advance() } else { move.phase = .failed }
        }
    }

    private static func stack(of move: VolumeOperation, _ snapshot: Snapshot) -> String? {
        VolumeGroup(of: move, snapshot).services.first?.spec.stack
    }

    /// Whether the source will not report the end of its tasks, and has no lease left on the volumes.
    private static func hasLostSource(_ operation: VolumeOperation, _ snapshot: Snapshot, at now: Timestamp) -> Bool {
        guard let source = snapshot.get(Node.self, operation.sourceID) else { return true }
        let hasLeases = operation.volumes.contains { VolumeSettings(stored: $0.options).failsOver }
        return source.status.state == .down
            && (!hasLeases || now - source.updatedAt > VolumeSettings.lease + VolumeSettings.leaseMargin)
    }

    private static func objection(to move: VolumeOperation, _ snapshot: Snapshot) -> String? {
        let group = VolumeGroup(of: move, snapshot)
        guard group.names == move.volumes.map(\.name) else { return "its tasks got additional volumes meanwhile" }
        return group.obstacle
            ?? snapshot.get(Node.self, move.targetID).flatMap { group.objection(to: $0, PlacementContext(snapshot)) }
    }

    /// Whether the target has all the data. The source is not needed from then on.
    private static func isComplete(_ operation: VolumeOperation, _ snapshot: Snapshot) -> Bool {
        operation.phase == .finishing && operation.steps[operation.targetID] == .init(.finishing)
            && operation.volumes.allSatisfy { snapshot.volume($0.name, on: operation.targetID)?.state == .present }
    }

    private static func failure(of operation: VolumeOperation, _ snapshot: Snapshot) -> String? {
        let target = snapshot.hostname(of: operation.targetID)
        if let step = operation.steps[operation.targetID] {
            if let error = step.error { return "\(target): \(error)" }
            if step.phase == .finishing { return "\(target) has lost the volume again" }
        }
        guard snapshot.isUp(operation.targetID) else { return "\(target) is down" }
        let source = snapshot.hostname(of: operation.sourceID)
        let hasData = operation.volumes.allSatisfy {
            snapshot.volume($0.name, on: operation.sourceID)?.state == .present
        }
        switch operation.course.origin {
        case .backup: return nil
        case .standbyCopy:
            let isBack = hasData && snapshot.read(Node.self, operation.sourceID, \.status.state) == .ready
            return isBack ? "\(source) has returned, and keeps its data" : nil
        case .source, .snapshot:
            guard snapshot.isUp(operation.sourceID) else { return "\(source) is down" }
            return hasData ? nil : "the volume is no longer on \(source)"
        }
    }

    /// Records which restore can be undone. The previous content of a directory includes that of the directories inside it.
    private static func noteRestore(_ operation: VolumeOperation, _ draft: inout Draft) {
        let names = operation.volumes.map(\.name)
        let isInPlace = operation.sourceID == operation.targetID
        // Another node keeps the previous data only if it has all of it, and no load was pending there.
        let hasPrevious =
            isInPlace
            || operation.unfinishedRestores == nil
                && names.allSatisfy { draft.snapshot.volume($0, on: operation.sourceID)?.state == .present }
        for var record in names.compactMap({ draft.snapshot.volume($0, on: operation.targetID) }) {
            let isInside = names.contains { $0 != record.volume.name && Files.isWithin(record.volume.name, $0) }
            switch operation.kind {
            case .recovery:
                record.awaitedBackup = nil
                record.lastRestore =
                    isInside || !hasPrevious ? nil : DumpPlanner.restore(of: record, by: operation, draft.snapshot)
            case .undo:
                record.lastRestore = nil
                // A pending dump must not be loaded over the data that has come back.
                record.loads = nil
            default: return
            }
            draft.put(record)
        }
    }

    /// A round may be committed in part, so each write here is right with only those before it, and can be made again.
    private static func handOver(_ operation: VolumeOperation, _ draft: inout Draft) {
        if operation.sourceID != operation.targetID { moveBindings(of: operation, &draft) }
        noteRestore(operation, &draft)
    }

    private static func moveBindings(of operation: VolumeOperation, _ draft: inout Draft) {
        let group = VolumeGroup(of: operation, draft.snapshot)
        for lineage in operation.volumes.compactMap(\.lineage) {
            guard var copies = draft.snapshot.get(VolumeCopies.self, lineage) else { continue }
            (copies.primaryID, copies.engineID, copies[standby: operation.targetID]) = (operation.targetID, nil, nil)
            draft.put(copies)
        }
        // A lost node reports no end of its tasks, and their successors are not to wait for that.
        for var task in group.tasks {
            (task.desiredState, task.boundVolumes) = (max(task.desiredState, .shutdown), nil)
            if task.volumeWait != nil { task.status.error = nil }
            draft.put(task)
        }
        for var record in group.records {
            if operation.concerns(record.volume.name, on: record.nodeID),
                var arrived = draft.snapshot.volume(record.volume.name, on: operation.targetID)
            {
                (arrived.slots, arrived.isReleased) = (Set(arrived.slots + record.slots).sorted(), nil)
                arrived.volume.size = arrived.volume.size ?? record.volume.size
                arrived.uses = record.uses ?? arrived.uses
                arrived.loads = record.loads ?? arrived.loads
                arrived.replacements = record.replacements?.filter { $0.usedAt == nil } ?? arrived.replacements
                if arrived.volume.isFolder { arrived.volume.labels = record.volume.labels }
                draft.put(arrived)
                RecoveryPlanner.noteArrival(of: record, on: arrived.hostname, &draft)
            }
            (record.slots, record.isReleased) = ([], true)
            record.uses = nil
            record.loads = nil
            record.lastRestore = nil
            if record.state == .present { draft.put(record) } else { draft.delete(volume: record.id) }
        }
    }
}

extension VolumeOperation {
    fileprivate var isUnderWay: Bool { phase != .waiting && !phase.isOver }
}
