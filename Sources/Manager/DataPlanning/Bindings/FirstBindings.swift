import Model
package import Planning
import Platform
import Store

/// Derives the first bindings of a service from what earlier versions kept: its tasks and `Service.volumePlaces`.
package enum FirstBindings {
    package static func plan(_ draft: inout Draft) {
        let (groups, snapshot) = (draft.groups, draft.snapshot)
        let mains = groups.accompanied.filter { groups.membersHaveLocalVolumes($0, snapshot) }
        let ids = Set(
            snapshot.services(with: .unrecordedMounts).filter(\.spec.taskTemplate.hasLocalVolume).map(\.id) + mains
        ).sorted()
        let services = ids.compactMap { snapshot.get(Service.self, $0) }.filter { $0.hasVolumeRecords != true }
        for var service in services where service.spec.group == nil {
            let tasks = snapshot.tasks(ofService: service.id).filter { groups.hasLocalVolume($0, snapshot) }
            let bySlot = Dictionary(grouping: tasks, by: \.slot)
            for place in youngest((service.volumePlaces ?? []) + places(of: tasks)) {
                guard let node = snapshot.get(Node.self, place.nodeID) else { continue }
                let task = bySlot[place.slot]?.first { $0.createdAt == place.createdAt }
                VolumeBinder.bind(task ?? service.example(slot: place.slot), on: node, as: .present, &draft)
            }
            (service.hasVolumeRecords, service.volumePlaces) = (true, nil)
            draft.put(service)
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
