import Model
import Planning
import Platform
import Store

/// Finds the services that need each volume. It reads all services, and hides the names of those that the caller may not see.
struct VolumeUsages {
    private let view: AccessView
    private var snapshot: Snapshot { view.snapshot }
    private let operations: [VolumeOperation]
    /// The names of services, by the source of a mount.
    private var named: [String: Set<String>] = [:]
    /// The services with placeholders in a source.
    private var templated: [Service] = []

    init(_ view: AccessView) {
        self.view = view
        operations = view.snapshot.operations.filter { !$0.phase.isOver }
        for service in snapshot.all(Service.self) {
            let mounts = service.spec.taskTemplate.containerSpec?.mounts ?? []
            let name = shownName(of: service)
            for source in mounts.compactMap(\.source) { named[source, default: []].insert(name) }
            if mounts.contains(where: { $0.uses("{{") }) { templated.append(service) }
        }
    }

    func usage(of record: ClusterVolume) -> VolumeUsage {
        let slots = record.slots + [record.volume.owner].compactMap(\.self)
        let others = slots.compactMap(snapshot.service(ofSlot:)) + templated.filter { mayMount(record, in: $0) }
        var usage = VolumeUsage(keptBecause: reasonToKeep(record))
        usage.services = (named[record.volume.name] ?? []).union(others.map(shownName)).sorted()
        usage.isAnonymous = record.volume.owner != nil
        usage.isSetAside = record.volume.setAside != nil
        return usage
    }

    private func shownName(of service: Service) -> String {
        view.shows(service) ? service.spec.name ?? service.id : "(hidden)"
    }

    private func mayMount(_ record: ClusterVolume, in service: Service) -> Bool {
        let node = snapshot.read(Node.self, record.nodeID, \.description)
        let numbers = record.volume.name.utf8.split { !(UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
        // Any number in the name may be a slot, also with other digits before it.
        let slots = numbers.flatMap { digits in
            (1...6).compactMap { Int(String(decoding: digits.suffix($0), as: UTF8.self)) }
        }
        return ([service.example(slot: nil)] + Set(slots).map { service.example(slot: $0) }).contains {
            $0.localVolumeNames(nodeID: record.nodeID, node).contains(record.volume.name)
        }
    }

    private func reasonToKeep(_ record: ClusterVolume) -> String? {
        if record.volume.isFolder { return "it is a directory of the node" }
        if record.volume.mounting != nil { return "its data is stored by its driver or on a network share" }
        if record.awaitedBackup != nil { return "it waits to be restored" }
        if record.volume.setAside == .diverged { return "it may have writes that its copy lacked" }
        if snapshot.read(Node.self, record.nodeID, \.status.hasLeft) != false { return "its node has left the cluster" }
        if operations.contains(where: { $0.concerns(record.volume.name, on: record.nodeID) }) {
            return "it is being moved or restored"
        }
        return record.volume.containers?.first.map { "the container \($0) uses it" }
    }
}
