import Access
import ControlAPI
import Model
import Planning
import Platform
import Store

/// The commands that run before a group of volumes is saved: one for each of its services that has `Label.backupCommand`. Pure.
struct BackupCommands {
    /// A backup ends only when all its commands have ended, so a longer time needs `admin`.
    static let usualTimeout: Duration = .seconds(1_800)
    static let longestTimeout: Duration = .seconds(6 * 3_600)

    /// The time limit of each command, by container ID.
    private(set) var seconds: [String: Int64] = [:]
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
                task.nodeID == nodeID && Self.reachesNoMore(task, than: service, snapshot)
                    && (slots.contains(task.slotName) || group.contains { !task.mounts(of: $0, node).isEmpty })
            }
            if let container = task?.status.containerStatus?.containerID {
                byContainer[container] = command
                seconds[container] = ((try? service.spec.backupTimeout()) ?? Self.usualTimeout).components.seconds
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

    /// The author of a command has the rights to the service as it is now. A task of an earlier version may reach more.
    private static func reachesNoMore(_ task: ClusterTask, than service: Service, _ snapshot: Snapshot) -> Bool {
        let specs = [
            ServiceSpec(name: service.name, labels: service.spec.labels, taskTemplate: task.spec), service.spec,
        ]
        let reach = specs.map {
            ServiceReach(view: AccessView(whole: snapshot)).outline(of: $0, guessesNames: false).reach
        }
        let volumes = specs.map { Set($0.taskTemplate.containerSpec?.mounts?.compactMap(\.volumeName) ?? []) }
        return reach[0].allSatisfy(reach[1].contains) && volumes[0].isSubset(of: volumes[1])
    }
}

extension ServiceSpec {
    /// How long its `Label.backupCommand` may run.
    ///
    /// - Throws: `Refusal` for a wrong label.
    func backupTimeout() throws(Refusal) -> Duration {
        guard let text = labels?[Label.backupTimeout.name] else { return BackupCommands.usualTimeout }
        guard let time = Quantity.nanoseconds(text).map(Duration.nanoseconds),
            (.seconds(1)...BackupCommands.longestTimeout).contains(time)
        else {
            throw Refusal(
                .invalid, "the label \(Label.backupTimeout) must be a time from 1s to 6h, not '\(text.prefix(60))'")
        }
        return time
    }
}

extension Service {
    package var backupCommand: String? { spec.labels?[Label.backupCommand.name].flatMap { $0.isEmpty ? nil : $0 } }
}
