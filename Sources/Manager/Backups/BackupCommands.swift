internal import Model
internal import Store

/// The commands that run before a group of volumes is saved: one for each of its services that has `BackupLabel.command`. Pure.
struct BackupCommands {
    /// The commands to run, by container ID.
    private(set) var byContainer: [String: String] = [:]
    /// The services whose command cannot run. Their volumes may have an old dump.
    private(set) var servicesWithoutTask: [Service] = []

    init(of group: [ClusterVolume], _ services: MountingServices) {
        guard let nodeID = group.first?.nodeID else { return }
        let snapshot = services.snapshot
        let slots = Set(group.flatMap(\.slotsAndOwner))
        let node = snapshot.read(Node.self, nodeID, \.description)
        var seen = Set<String>()
        for service in group.flatMap({ services.uses(of: $0) }).map(\.service) where seen.insert(service.id).inserted {
            guard let command = service.backupCommand else { continue }
            let running = snapshot.taskSet(ofService: service.id).filter {
                $0.desiredState == .running && $0.status.state == .running
            }
            let task = running.first { task in
                task.nodeID == nodeID
                    && (slots.contains(task.slotName) || group.contains { !task.mounts(of: $0, node).isEmpty })
            }
            if let container = task?.status.containerStatus?.containerID {
                byContainer[container] = command
                continue
            }
            // A slot that was given up, or that runs on another node with other data, has left these volumes for good.
            let own = slots.filter { snapshot.service(ofSlot: $0)?.id == service.id }
            let hasLeft = { (slot: String) in
                snapshot.service(usingSlot: slot) == nil
                    || running.contains { $0.slotName == slot && $0.nodeID != nodeID }
            }
            if own.isEmpty || !own.allSatisfy(hasLeft) { servicesWithoutTask.append(service) }
        }
    }
}

extension Service {
    var backupCommand: String? { spec.labels?[BackupLabel.command].flatMap { $0.isEmpty ? nil : $0 } }
}
