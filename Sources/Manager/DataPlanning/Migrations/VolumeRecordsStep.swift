import Model
package import Planning
import Platform
import Store

/// `Migration.volumeRecords`: binds each slot to its volumes on the node that its last task or `Service.volumePlaces` names.
package enum VolumeRecordsStep {
    package static func plan(_ draft: inout Draft) {
        let (groups, snapshot) = (draft.groups, draft.snapshot)
        for var service in snapshot.all(Service.self, where: { $0.hasVolumeRecords != true }) {
            if service.spec.group == nil,
                service.spec.taskTemplate.hasLocalVolume || groups.membersHaveLocalVolumes(service.id, snapshot)
            {
                bindSlots(of: service, &draft)
            }
            service.hasVolumeRecords = true
            service.volumePlaces = nil
            draft.rewrite(service)
        }
    }

    private static func bindSlots(of service: Service, _ draft: inout Draft) {
        let tasks = draft.tasks(of: service.id) { draft.groups.hasLocalVolume($0, draft.snapshot) }
        let bySlot = Dictionary(grouping: tasks, by: \.slot)
        for place in youngest((service.volumePlaces ?? []) + places(of: tasks)) {
            guard let node = draft.snapshot.get(Node.self, place.nodeID) else { continue }
            let task = bySlot[place.slot]?.first { $0.createdAt == place.createdAt }
            VolumeBinder.bind(task ?? service.example(slot: place.slot), on: node, as: .present, &draft)
        }
    }

    /// The places of tasks that may have left data on their node.
    private static func places(of tasks: [ClusterTask]) -> [VolumePlace] {
        tasks.compactMap { task in
            guard let slot = task.slot, let nodeID = task.nodeID, task.status.state >= .assigned,
                task.status.state != .rejected
            else { return nil }
            return VolumePlace(slot: slot, nodeID: nodeID, createdAt: task.createdAt)
        }
    }

    /// The last place of each slot, in the order of the slots.
    private static func youngest(_ places: [VolumePlace]) -> [VolumePlace] {
        Dictionary(places.map { ($0.slot, $0) }) { $1.createdAt < $0.createdAt ? $0 : $1 }.values
            .sorted { $0.slot < $1.slot }
    }
}
