package import Dispatcher
package import Model
import Planning
package import Platform
package import Store

/// Volumes, their copies and their operations as the API shows them.
package struct VolumeOverview {
    /// A copy is late when it has missed so many updates, and is older than `lateAfter`.
    private static let missedUpdates = 6
    private static let lateAfter: Duration = .seconds(60)

    package let snapshot: Snapshot
    let failover: Failover
    let wall: Timestamp
    let now: Duration
    private let operations: [VolumeOperation]

    package init(_ snapshot: Snapshot, _ state: (failover: Failover, now: Duration)?, at wall: Timestamp) {
        (self.snapshot, self.wall, operations) = (snapshot, wall, snapshot.operations.filter { !$0.phase.isOver })
        (failover, now) = state ?? (Failover(termBegin: .zero), .zero)
    }

    func age(of lineage: String, on nodeID: String) -> Duration? { failover.age(of: lineage, on: nodeID, at: now) }

    package func summary(of record: ClusterVolume) -> VolumeSummary {
        var summary = VolumeSummary(record, status: status(of: record), users: users(of: record))
        summary.warning = snapshot.bindingAdvice(for: record) ?? warningOfLeftWrites(in: record)
        if record.volume.setAside == .diverged {
            summary.warning =
                "the volume \(summary.name) on \(summary.node) was replaced by a copy, and may have writes that "
                + "the copy lacked. Inspect it, then run 'clusterctl volume rm --node \(summary.node) "
                + "\(summary.name)'"
        }
        if let copies = record.volume.lineage.flatMap({ snapshot.get(VolumeCopies.self, $0) }),
            copies.primaryID == record.nodeID
        {
            add(copies, to: &summary)
            summary.warning = summary.warning ?? warning(about: copies, of: record)
        }
        return summary
    }

    /// Nil while a service mounts the volume, as after a rollback that has failed.
    private func warningOfLeftWrites(in record: ClusterVolume) -> String? {
        guard let left = record.leftWrites, record.state == .present, record.isReleased != true,
            snapshot.services(mounting: left.source).allSatisfy(\.spec.isStopped)
        else { return nil }
        return left.warning
    }

    /// The volumes of which only standby copies are left.
    package func orphans(where isShown: (VolumeCopies) -> Bool) -> [VolumeSummary] {
        snapshot.all(VolumeCopies.self, where: isShown).compactMap { copies in
            guard !copies.isRemoved, let node = copies.standbys.first.flatMap({ snapshot.get(Node.self, $0.nodeID) }),
                copies.primaryID.flatMap({ snapshot.volume(copies.volume.name, on: $0) })?.volume.lineage != copies.id,
                snapshot.unexpectedRecords(of: copies).isEmpty
            else { return nil }
            var summary = VolumeSummary(
                ClusterVolume(copies.volume, on: node, state: .missing, at: wall), status: "copy only", users: [])
            add(copies, to: &summary)
            summary.usage = VolumeUsage(keptBecause: "only its standby copies are left")
            summary.warning =
                "only standby copies are left of the volume \(summary.name). Use one with 'clusterctl volume promote \(summary.name)', or "
                + "remove them with 'clusterctl volume rm --node \(summary.node) \(summary.name)'"
            return summary
        }
    }

    private func add(_ copies: VolumeCopies, to summary: inout VolumeSummary) {
        let standbys = copies.standbys.filter { $0.state != .dropping }
        summary.copies =
            standbys.isEmpty
            ? nil
            : standbys.map { standby in
                let status = !snapshot.isUp(standby.nodeID) ? "node down" : standby.state == .pending ? "copying" : "ok"
                return CopySummary(
                    node: snapshot.hostname(of: standby.nodeID), age: age(of: copies.id, on: standby.nodeID)?.seconds,
                    status: status)
            }.sorted { $0.node < $1.node }
    }

    /// What is wrong with the standby copies of a volume; nil if nothing is.
    package func warning(about copies: VolumeCopies, of record: ClusterVolume) -> String? {
        problem(of: copies, copies.standbys.filter { $0.state != .dropping }).map {
            "the volume \(record.volume.name) on \(record.hostname) \($0)"
        }
    }

    private func problem(of copies: VolumeCopies, _ standbys: [VolumeCopies.Standby]) -> String? {
        let settings = copies.settings
        guard snapshot.isServed(copies) else {
            do { _ = try failover.automaticPromotion(of: copies, snapshot, wall: wall, at: now) } catch {
                return "is not promoted automatically: \(error)"
            }
            return nil
        }
        if let problem = copies.primaryID.flatMap({ failover.activity(of: $0)?.problems[copies.id] }) {
            return "is low on space: \(problem.prefix(400))"
        }
        guard !operations.contains(where: { $0.concerns(lineage: copies.id) }) else { return nil }
        if settings.failsOver, let id = copies.primaryID, let record = snapshot.volume(copies.volume.name, on: id) {
            let others = VolumeGroup(of: [record], on: id, snapshot).records.filter {
                !VolumeSettings(stored: $0.volume.options).failsOver
            }
            if !others.isEmpty {
                return "will not be promoted automatically, because its tasks also use volumes without failover=auto: "
                    + "\(VolumeWait.names(others)). Give these the same options, or mount a tmpfs in their place"
            }
        }
        if standbys.count < settings.copies - 1, wall - copies.updatedAt > Allocator.retryDelay {
            return
                "has \(standbys.count + 1) of \(settings.copies) copies. Another copy needs an active node with "
                + "btrfs-progs that fulfils the constraints of its services, and has no volume of that name"
        }
        for standby in standbys where snapshot.isUp(standby.nodeID) {
            let host = snapshot.hostname(of: standby.nodeID)
            if let problem = failover.activity(of: standby.nodeID)?.problems[copies.id] {
                return "is not copied to \(host): \(problem.prefix(400))"
            }
            if let age = age(of: copies.id, on: standby.nodeID),
                age > max(Self.lateAfter, settings.interval * Self.missedUpdates)
            {
                return
                    "has a copy on \(host) that is \(Int(age.seconds)) s old. Its changes may exceed the option bandwidth"
            }
        }
        return nil
    }

    package func summary(of operation: VolumeOperation) -> OperationSummary {
        var summary = OperationSummary(
            operation,
            source: operation.course.origin == .backup && operation.sourceID.isEmpty
                ? "" : snapshot.hostname(of: operation.sourceID),
            target: snapshot.hostname(of: operation.targetID))
        summary.slots = VolumeGroup(of: operation, snapshot).slots.filter { snapshot.service(usingSlot: $0) != nil }
        summary.received = failover.activity(of: operation.targetID)?.received[operation.id]
        summary.isSettled = snapshot.isSettled(operation)
        if operation.course.origin == .standbyCopy {
            summary.age = operation.volumes.compactMap { age(of: $0.lineage ?? "", on: operation.targetID)?.seconds }
                .max()
        }
        return summary
    }

    private func users(of record: ClusterVolume) -> [String] {
        let (tasks, node) = (
            snapshot.taskSet(onNode: record.nodeID), snapshot.read(Node.self, record.nodeID, \.description)
        )
        let global = tasks.filter { task in
            task.slot == nil && task.status.state.isOnNode
                && task.localVolumeNames(nodeID: record.nodeID, node).contains(record.volume.name)
        }
        let slots = record.slots.isEmpty ? [record.volume.owner].compactMap(\.self) : record.slots
        let users = slots.map { slot in
            guard let service = snapshot.service(usingSlot: slot) else { return "\(slot) (removed)" }
            if hasLeft(record, slot: slot, of: service) { return "\(slot) (previous)" }
            let isHere =
                record.slots.contains(slot) || tasks.contains { $0.desiredState <= .running && $0.slotName == slot }
            return isHere ? slot : "\(slot) (moved)"
        }
        return users + Set(global.map(\.serviceName)).sorted() + (record.volume.containers ?? [])
    }

    /// Whether a slot is bound to a named volume or a directory only because it has mounted that earlier.
    private func hasLeft(_ record: ClusterVolume, slot: String, of service: Service) -> Bool {
        guard record.volume.owner == nil, record.volume.mounting == nil,
            record.isSuperseded || record.uses?.contains(where: { $0.slot == slot }) != true,
            snapshot.services(mounting: record.volume.name).allSatisfy({ $0.id != service.id })
        else { return false }
        let task = service.example(slot: slot.split(byte: ".").last.flatMap { Int($0) })
        return SlotVolumes(task, ServiceGroups(snapshot), snapshot)?.bound.contains(record) == false
    }

    private func status(of record: ClusterVolume) -> String {
        if let operation = operations.first(where: {
            $0.sourceID == record.nodeID && $0.concerns(record.volume.name, on: record.nodeID)
        }) {
            let target = snapshot.hostname(of: operation.targetID)
            return switch operation.kind {
            case .move: "moving to \(target)"
            case .promotion: "promoting \(target)"
            case .conversion: "converting"
            case .restore, .recovery, .undo: "restoring"
            }
        }
        if record.awaitedBackup != nil { return "to be restored" }
        if record.volume.setAside != nil, record.slots.isEmpty { return "set aside" }
        if record.isReleased == true, record.slots.allSatisfy({ snapshot.service(usingSlot: $0) == nil }) {
            return "released"
        }
        guard let node = snapshot.read(Node.self, record.nodeID, \.status), !node.hasLeft else { return "node left" }
        if node.state == .down { return "node down" }
        return switch record.state {
        case .present: "ok"
        case .missing: "missing"
        case .expected, .requested: "not created yet"
        }
    }
}
