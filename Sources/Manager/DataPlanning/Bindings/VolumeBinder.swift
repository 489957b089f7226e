package import Model
package import Planning
import Platform
import Store

/// Binds slots to the volumes that their tasks use, and marks those tasks (`ClusterTask.boundVolumes`).
///
/// It runs before the other planners of a service, and again after tasks were placed. So a binding that a lost leader did not write is
/// made before anything depends on it.
package enum VolumeBinder {
    /// Slots of a volume beyond which those of removed services are forgotten. Scripts may create services with ever new names.
    private static let rememberedSlots = 100

    package static func plan(_ serviceID: String, _ draft: inout Draft) {
        guard let service = draft.snapshot.get(Service.self, serviceID), service.spec.group == nil else { return }
        let isBoundByAnonymous = service.spec.isBoundByAnonymousVolumes
        let mayHaveVolumes = isBoundByAnonymous || draft.groups.membersHaveLocalVolumes(serviceID, draft.snapshot)
        var tasks = draft.tasks(of: serviceID) { task in
            task.desiredState <= .running
                && (mayHaveVolumes || task.boundVolumes != nil || task.spec.hasLocalVolume || task.mayHaveFolder)
                && task.mayUseVolumes
        }
        if isBoundByAnonymous, service.spec.replicas == 1 {
            // Scaling down keeps the slot that is bound already, so the others must not be bound just before it removes them.
            let owners = draft.snapshot.anonymousVolumes(binding: service).compactMap(\.volume.owner)
            let isOwnerActive = draft.snapshot.taskSet(ofService: serviceID).contains {
                $0.desiredState <= .running && owners.contains($0.slotName)
            }
            if isOwnerActive { tasks.removeAll { !owners.contains($0.slotName) } }
        }
        var homes: [Int?: String] = [:]
        // The youngest task of a slot decides on its node.
        let keepsAnonymous = service.spec.stack == nil && isBoundByAnonymous && !service.spec.leavesDataBehind
        for var task in tasks.sorted(by: { ($0.createdAt, $0.id) > ($1.createdAt, $1.id) }) {
            guard let node = task.nodeID.flatMap({ draft.snapshot.get(Node.self, $0) }), !node.status.hasLeft else {
                continue
            }
            if keepsAnonymous { task.changeData { $0.keepsAnonymousVolumes = true } }
            if homes[task.slot, default: node.id] == node.id {
                homes[task.slot] = node.id
                bind(task, on: node, as: task.status.state >= .starting ? .present : .expected, &draft)
                if task.status.state == .running { noteUses(of: task, on: node, &draft) }
            }
            if task.slot == nil, task.status.state == .running { noteUses(ofGlobal: task, on: node, &draft) }
            if task.status.state == .running { DatabaseSuccession.noteChoices(usedBy: task, on: node, &draft) }
            mark(task, on: node, &draft)
        }
        if isBoundByAnonymous, !tasks.isEmpty { unbindFormerSlots(of: service, &draft) }
    }

    /// Leaves only the slots in use bound to anonymous volumes, so that `firstBoundSlot` finds them when their tasks are gone.
    private static func unbindFormerSlots(of service: Service, _ draft: inout Draft) {
        for record in draft.snapshot.anonymousVolumes(binding: service) {
            guard let slot = record.volume.owner,
                !draft.snapshot.taskSet(ofService: service.id).contains(where: {
                    $0.desiredState != .remove && $0.slotName == slot
                })
            else { continue }
            unbind(slot, from: record, &draft)
        }
    }

    /// Binds the task's slot to its volumes on a node, and to no copies of them elsewhere.
    ///
    /// - Parameter state: of volumes that the node has not reported.
    package static func bind(_ task: ClusterTask, on node: Node, as state: ClusterVolume.State, _ draft: inout Draft) {
        guard let volumes = SlotVolumes(task, draft.groups, draft.snapshot) else { return }
        let names = volumes.names(on: node)
        let named = names.map { name in
            // The node's report replaces these labels with the real ones.
            let expected = NodeVolume(name: name, labels: volumes.team(mounting: name, on: node.id)?.labels)
            var record =
                draft.snapshot.volume(name, on: node.id)
                ?? ClusterVolume(expected, on: node, state: state, at: draft.now)
            // A folder has no labels on its node. It gets those of the service of its first slot.
            if record.volume.isFolder, record.volume.mounting == nil,
                !record.slots.contains(where: { $0 < volumes.slot && draft.snapshot.service(ofSlot: $0) != nil })
            {
                record.volume.labels = task.labels(ofNewVolume: nil)
            }
            return record
        }
        // The node will refuse the task, and the slot keeps the data that it has elsewhere.
        guard named.allSatisfy(volumes.mayUse) else { return }
        // The new binding first: a round may be committed in part, and two bindings only make the slot wait.
        for var record in named + volumes.anonymous(on: node.id) where record.volume.mounting == nil {
            if !record.slots.contains(volumes.slot) {
                if record.slots.count >= rememberedSlots {
                    record.slots.removeAll { draft.snapshot.service(ofSlot: $0) == nil }
                }
                record.slots = (record.slots + [volumes.slot]).sorted()
                record.isReleased = nil
            }
            if record.state == .expected || record.state == .requested && state == .present { record.state = state }
            draft.put(record)
        }
        for record in volumes.bound where record.nodeID != node.id { unbind(volumes.slot, from: record, &draft) }
    }

    /// Notes in the records through which mounts a running task has its data. `DataChange` compares later tasks with that.
    private static func noteUses(of task: ClusterTask, on node: Node, _ draft: inout Draft) {
        // The slot of a one-time command never runs again, so its use would outlast that of the data's owner.
        guard task.slot != nil, task.jobIteration == nil,
            task.labels?[Label.command.name] == nil
        else { return }
        let records = draft.snapshot.volumes(boundTo: task.slotName)
        guard !records.isEmpty else { return }
        let places = task.dataMounts(nodeID: node.id, node.description)
        let mounts = task.spec.containerSpec?.mounts ?? []
        let before = records.flatMap { $0.uses ?? [] }.filter { $0.slot == task.slotName }
        for var record in records {
            let isHere = record.nodeID == node.id
            var own = places.filter { isHere && $0.name == record.volume.name }.map {
                ClusterVolume.Use(of: $0.source, at: $0.mount.target, by: task)
            }
            if isHere, record.volume.owner == task.slotName, let target = record.volume.target,
                !mounts.contains(where: { $0.target == target && $0.source?.isEmpty == false })
            {
                own.append(ClusterVolume.Use(of: record.volume.name, at: target, by: task))
            }
            if own.isEmpty, task.data?.acceptsAnyData == true,
                draft.snapshot.get(Service.self, task.serviceID)?.updateStatus?.isAutomaticRollback == true,
                let left = record.uses?.first(where: { $0.slot == task.slotName && task.keepsDatabase(at: $0.target) }),
                let previous = places.first(where: { $0.mount.target == left.target && $0.source != left.source })
            {
                record.leftWrites = .init(in: left.source, returningTo: previous.source)
            }
            let others = (record.uses ?? []).filter { $0.slot != task.slotName && record.slots.contains($0.slot) }
            let uses = (others + own).sorted { ($0.slot, $0.target) < ($1.slot, $1.target) }
            record.uses = uses.isEmpty ? nil : uses
            // A choice ends with the last use of its place, or when a slot that has followed it returns.
            record.replacements?.removeAll { choice in
                !uses.contains { Files.isWithin(choice.former, $0.source) }
                    || own.contains { now in
                        now.source == choice.former
                            && before.contains { $0.target == now.target && $0.source == choice.next }
                    }
            }
            draft.put(record)
        }
    }

    /// Notes where the task of a global database has its data, for `RenamedDatabase`. It has no slot that could be bound.
    private static func noteUses(ofGlobal task: ClusterTask, on node: Node, _ draft: inout Draft) {
        guard task.jobIteration == nil, task.labels?[StackLabel.name] != nil else { return }
        let places = task.dataMounts(nodeID: node.id, node.description).filter {
            $0.mount.readOnly != true && task.keepsDatabase(at: $0.mount.target)
        }
        guard !places.isEmpty else { return }
        for var record in draft.snapshot.volumes(onNode: node.id) where record.slots.isEmpty {
            let own = places.filter { $0.name == record.volume.name }.map {
                ClusterVolume.Use(of: $0.source, at: $0.mount.target, by: task)
            }
            guard !own.isEmpty || record.uses?.contains(where: { $0.slot == task.slotName }) == true else { continue }
            let others = (record.uses ?? []).filter { $0.slot != task.slotName }
            let uses = (others + own).sorted { ($0.slot, $0.target) < ($1.slot, $1.target) }
            record.uses = uses.isEmpty ? nil : uses
            draft.put(record)
        }
    }

    /// The record goes with its last slot unless the volume exists.
    package static func unbind(_ slot: String, from record: ClusterVolume, _ draft: inout Draft) {
        var record = record
        record.slots.removeAll { $0 == slot }
        if record.slots.isEmpty, record.state != .present {
            draft.delete(volume: record.id)
        } else {
            draft.put(record)
        }
    }

    /// Notes on the task which volumes keep it on its node, and whether it waits for that node.
    private static func mark(_ task: ClusterTask, on node: Node, _ draft: inout Draft) {
        guard let volumes = SlotVolumes(task, draft.groups, draft.snapshot) else { return }
        let records = volumes.isBinding ? (volumes.bound + volumes.copied).filter { $0.nodeID == node.id } : []
        var task = task
        task.boundVolumes = records.isEmpty ? nil : records.map(\.volume.shortName)
        if !records.isEmpty, node.status.state == .down, !task.status.state.isTerminal {
            task.status.note(VolumeWait.text(for: volumes.slot, at: records, draft.snapshot))
        } else if task.volumeWait != nil {
            task.status.error = nil
        }
        draft.put(task)
    }
}
