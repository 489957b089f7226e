package import Model
import Platform
import Scheduler
package import Store

/// Volumes of one node that can only leave it together, because the same slots use them.
package struct VolumeGroup {
    /// Sorted by name, and the anonymous ones last.
    package let records: [ClusterVolume]
    /// Sorted. Also those of removed services, which keep their bindings.
    package let slots: [String]
    package let nodeID: String
    private let snapshot: Snapshot

    /// The group of these records, which are of one node.
    package init(of first: [ClusterVolume], on nodeID: String, _ snapshot: Snapshot) {
        var (records, slots, index) = (first, Set<String>(), 0)
        while index < records.count {
            for slot in records[index].slots + [records[index].volume.owner].compactMap(\.self)
            where slots.insert(slot).inserted {
                for other in snapshot.volumes(boundTo: slot) + snapshot.volumes(ownedBy: slot)
                where other.nodeID == nodeID && snapshot.counts(other)
                    && !records.contains(where: { $0.id == other.id })
                {
                    records.append(other)
                }
            }
            index += 1
        }
        (self.records, self.slots) = (
            records.sorted { ($0.volume.owner ?? "", $0.volume.name) < ($1.volume.owner ?? "", $1.volume.name) },
            slots.sorted()
        )
        (self.nodeID, self.snapshot) = (nodeID, snapshot)
    }

    /// The group of a record that is restored on another node. If its own node is lost, folders that contain its folders, or lie in them,
    /// come along: their tasks have shared these files.
    package static func restoring(_ record: ClusterVolume, _ snapshot: Snapshot) -> VolumeGroup {
        var group = VolumeGroup(of: [record], on: record.nodeID, snapshot)
        guard !snapshot.isUp(record.nodeID) || record.awaitedBackup != nil else { return group }
        let folders = snapshot.volumes(onNode: record.nodeID).filter {
            $0.volume.isFolder && $0.volume.mounting == nil && $0.isReleased != true
                && (!$0.slots.isEmpty || $0.awaitedBackup != nil)
        }
        while case let own = group.names.filter(NodeVolume.isFolder),
            let next = folders.first(where: { other in
                !own.contains(other.volume.name) && own.contains { FolderPath.overlap($0, other.volume.name) }
            })
        {
            group = VolumeGroup(of: group.records + [next], on: record.nodeID, snapshot)
        }
        return group
    }

    /// The group that an operation has to stop, as it is now.
    package init(of operation: VolumeOperation, _ snapshot: Snapshot) {
        let records = operation.volumes.compactMap { snapshot.volume($0.name, on: operation.sourceID) }
        self.init(of: records, on: operation.sourceID, snapshot)
    }

    package var names: [String] { records.map(\.volume.name) }

    /// The services of the slots that are in use.
    package var services: [Service] { slots.compactMap(snapshot.service(usingSlot:)) }

    /// The tasks of the slots on the node that have not ended, with those that run beside them.
    package var tasks: [ClusterTask] {
        let all = snapshot.taskSet(onNode: nodeID).filter { !$0.status.state.isTerminal }
        let own = Set(all.filter { $0.slot != nil && slots.contains($0.slotName) }.map(\.id))
        return all.filter { own.contains($0.id) || own.contains($0.mainTask?.id ?? "") }
    }

    /// The sources of the tasks' bind mounts that are not in the group's folders, and that no node creates. Sorted.
    package var otherPaths: [String] {
        var paths = Set<String>()
        for mount in tasks.flatMap({ $0.spec.containerSpec?.mounts ?? [] }) where mount.type == .bind {
            guard let source = mount.source, mount.bindOptions?.createMountpoint != true, !mount.uses("{{") else {
                continue
            }
            if FolderPath.root(of: FolderPath.normalized(source), among: names) == nil { paths.insert(source) }
        }
        return paths.sorted()
    }

    /// Why the tasks cannot be stopped for an operation; nil if they can.
    package var obstacle: String? { obstacle(to: records, stopsGlobalTasks: false) }

    /// The tasks of global services that use the records. They have no slot, and stop only for `VolumeOperation.stops(global:_:)`.
    package var globalTasks: [ClusterTask] {
        snapshot.taskSet(onNode: nodeID).filter { $0.isGlobal(snapshot) && $0.uses(names, on: nodeID, snapshot) }
    }

    /// Why the tasks cannot be stopped for an operation that replaces only these records, in place; nil if they can.
    package func obstacle(to records: [ClusterVolume], stopsGlobalTasks: Bool = true) -> String? {
        let names = records.map(\.volume.name)
        if let record = records.first(where: { $0.state != .present }) {
            return "the volume \(record.volume.shortName) is not on \(record.hostname) at the moment"
        }
        if let record = records.first(where: { $0.volume.containers?.isEmpty == false }) {
            let names = (record.volume.containers ?? []).joined(separator: ", ")
            return
                "containers outside of services use the volume \(record.volume.shortName): \(names). Remove them first"
        }
        let own = Set((tasks + (stopsGlobalTasks ? globalTasks : [])).map(\.id))
        let users = snapshot.taskSet(onNode: nodeID).filter { $0.uses(names, on: nodeID, snapshot) }
        return users.first { !own.contains($0.id) }.map {
            "the service \($0.serviceName) uses the same volume or a part of \(VolumeWait.names(records)), and its task cannot be "
                + "stopped with the others. Stop or remove that service first"
        }
    }

    /// Only the node knows whether a folder that no slot is bound to has content.
    private func isInTheWay(_ record: ClusterVolume) -> Bool {
        snapshot.counts(record) && !(record.volume.isFolder && record.slots.isEmpty && record.volume.mounting == nil)
    }

    /// Why a node cannot take the volumes and run their tasks; nil if it can.
    ///
    /// - Parameter staying: the volumes that do not go there, because the tasks use the node's own ones of these names.
    package func objection(to target: Node, _ context: PlacementContext, besides staying: [String] = []) -> String? {
        let host = target.description.hostname
        guard target.status.state == .ready, target.isActive else {
            return "\(host) is not ready, or is paused or drained"
        }
        if records.contains(where: { $0.volume.lineage != nil }), !target.has(.btrfs) {
            return "\(host) lacks the package btrfs-progs"
        }
        if let name = names.first(where: {
            !staying.contains($0) && snapshot.volume($0, on: target.id).map(isInTheWay) == true
        }) {
            if NodeVolume.isFolder(name) {
                return "\(host) has \(name) already. Rename or remove it there, or choose another node"
            }
            return
                "\(host) has a volume \(name.prefix(40)) already. "
                + "Remove it with 'clusterctl volume rm --node \(host) \(name.prefix(255))', or choose another node"
        }
        var waiting: [(slot: String, task: PendingTask)] = []
        for slot in slots {
            guard let service = snapshot.service(usingSlot: slot), service.spec.replicas != 0, service.spec.group == nil
            else { continue }
            let task = service.example(slot: slot.split(byte: ".").last.flatMap { Int($0) })
            if let volumes = context.volumes(of: task), volumes.names(on: target) != volumes.fixedNames {
                return "the volumes of \(slot) have the node in their names"
            }
            waiting.append((slot, context.pending(task)))
        }
        // A task may need another one of the group on its node.
        var load = DisplacementPass.loadOfStaying(on: target, context, snapshot)
        while let next = waiting.firstIndex(where: { Scheduler.objection(to: $0.task, on: load) == nil }) {
            load.add(waiting.remove(at: next).task)
        }
        return waiting.first.map {
            "\($0.slot) cannot run on \(host): \(Scheduler.objection(to: $0.task, on: load) ?? "")"
        }
    }
}

extension VolumeOperation {
    /// Whether it stops this task of a global service. Such a task cannot leave its node, so only an operation in place does.
    package func stops(global task: ClusterTask, _ snapshot: Snapshot) -> Bool {
        sourceID == targetID && task.nodeID == targetID && task.isGlobal(snapshot)
            && task.uses(volumes.map(\.name), on: targetID, snapshot)
    }
}

extension ClusterTask {
    fileprivate func isGlobal(_ snapshot: Snapshot) -> Bool {
        slot == nil && mainTask == nil && snapshot.read(Service.self, serviceID) { $0.spec.mode?.global != nil } == true
    }

    /// Whether it has not ended, and mounts one of the volumes or a path in one of the folders, even if that does not bind it.
    fileprivate func uses(_ names: [String], on nodeID: String, _ snapshot: Snapshot) -> Bool {
        guard !status.state.isTerminal else { return false }
        let own = localVolumeNames(nodeID: nodeID, snapshot.read(Node.self, nodeID, \.description))
        let folders = (spec.containerSpec?.mounts ?? []).compactMap(\.folder)
        return own.contains(where: names.contains) || folders.contains { FolderPath.root(of: $0, among: names) != nil }
    }
}
