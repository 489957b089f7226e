package import Model
import Platform
package import Store

/// Questions about the records of volumes. All answers are sorted by ID.
extension Snapshot {
    /// The copies of a volume on all nodes.
    package func volumes(named name: String) -> [ClusterVolume] {
        indexed(ClusterVolume.self, by: VolumeIndex.name, name)
    }

    package func volume(_ name: String, on nodeID: String) -> ClusterVolume? {
        get(ClusterVolume.self, ClusterVolume.id(name, on: nodeID))
    }

    package func volumes(onNode id: String) -> [ClusterVolume] { indexed(ClusterVolume.self, by: VolumeIndex.node, id) }

    package func volumes(boundTo slot: String) -> [ClusterVolume] {
        indexed(ClusterVolume.self, by: VolumeIndex.slot, slot)
    }

    /// The anonymous volumes that tasks of the slot have created.
    package func volumes(ownedBy slot: String) -> [ClusterVolume] {
        indexed(ClusterVolume.self, by: VolumeIndex.owner, slot)
    }

    /// The anonymous volumes that slots of the service are bound to.
    package func anonymousVolumes(binding service: Service) -> [ClusterVolume] {
        indexed(ClusterVolume.self, by: VolumeIndex.boundService, (service.name ?? service.id).lowercased())
    }

    /// The lowest slot of a service, which need not be 1 after scaling down. A single replica without tasks, as after `stack stop` or
    /// `stack rm`, returns to the slot of its anonymous volumes.
    package func firstSlot(of service: Service) -> Int {
        guard let replicas = service.spec.replicas else { return 1 }
        let used = taskSet(ofService: service.id).filter { $0.desiredState != .remove }.compactMap(\.slot)
        guard used.isEmpty, replicas <= 1 else { return used.min() ?? 1 }
        return firstBoundSlot(of: service)
    }

    /// The lowest slot that is bound to anonymous volumes, or 1.
    func firstBoundSlot(of service: Service) -> Int {
        let bound = anonymousVolumes(binding: service).compactMap { record -> Int? in
            record.volume.owner?.split(byte: ".").last.flatMap { Int32($0) }.map { Int($0) }
        }
        return max(1, bound.min() ?? 1)
    }

    /// A task as the service would have it in its lowest slot.
    package func firstTask(of service: Service) -> ClusterTask { service.example(slot: firstSlot(of: service)) }

    /// The service of a slot such as `db.1`; nil if it was removed.
    package func service(ofSlot slot: String) -> Service? {
        slot.lastIndex(byte: ".").flatMap { named(Service.self, String(slot[..<$0])).first }
    }

    /// The same, but nil also for a slot that was given up by scaling down.
    package func service(usingSlot slot: String) -> Service? {
        guard let service = service(ofSlot: slot) else { return nil }
        let isUsed =
            slot.hasSuffix(".1")
            || taskSet(ofService: service.id).contains { $0.desiredState != .remove && $0.slotName == slot }
            || service.spec.replicas ?? 0 <= 1 && slot == firstTask(of: service).slotName
        return isUsed ? service : nil
    }

    /// Whether the volume has data, or is about to get some. A task that its node could not prepare has left nothing there.
    package func counts(_ record: ClusterVolume) -> Bool {
        record.state != .expected
            || taskSet(onNode: record.nodeID).contains { $0.mayUseVolumes && record.slots.contains($0.slotName) }
    }

    /// The first folder with data that the only task of a service writes to. Its updates stop the old task first. The service alone does
    /// not tell such a folder from a share or a socket.
    package func exclusiveFolder(of service: Service) -> String? {
        guard service.spec.replicas == 1, !service.spec.allowsSharedVolumes, !service.spec.leavesDataBehind else {
            return nil
        }
        let written = service.spec.taskTemplate.containerSpec?.mounts?.filter { $0.writableFolder != nil }.map(\.target)
        guard let written, !written.isEmpty else { return nil }
        let slot = firstTask(of: service).slotName
        return volumes(boundTo: slot).first { record in
            record.uses?.contains { $0.slot == slot && written.contains($0.target) } == true
        }?.volume.name
    }

    /// Whether the task, or the main task of its group, runs on its node or nowhere.
    package func isBound(_ task: ClusterTask) -> Bool {
        guard let main = task.mainTask else { return task.boundVolumes != nil }
        return read(ClusterTask.self, main.id) { $0.boundVolumes != nil } ?? false
    }
}

extension ClusterTask {
    /// Whether it has a node, and has had a container there or may get one.
    package var mayUseVolumes: Bool {
        status.state >= .assigned && status.state != .rejected
            && !(status.state == .shutdown && status.containerStatus == nil)
    }
}

extension TaskSpec {
    /// Whether it mounts a named volume whose data is on its node, or writes to a folder there.
    package var hasLocalVolume: Bool {
        containerSpec?.mounts?.contains { $0.localVolumeName != nil || $0.writableFolder != nil } ?? false
    }
}

extension ClusterVolume {
    /// The slots that are bound to it, and the one that an anonymous volume belongs to.
    package var slotsAndOwner: [String] { slots + [volume.owner].compactMap(\.self) }
}

extension VolumeSettings {
    /// The time that the leader waits after a lease. It covers clocks that run at different rates, and the time that a kill takes.
    package static let leaseMargin: Duration = .seconds(5)
}
