import Model
import Platform
import Store

/// Keeps the `SlotHostname` of each slot with data, and gives it to the slot's new tasks. Pure.
package enum HostnamePlanner {
    /// The most names that are kept of removed services with the same volumes. Scripts may create services with ever new names.
    static let removedLimit = 1_000

    /// Records the names that the tasks of a service have. It runs before the planners that replace them.
    ///
    /// A task got no name if it is older than the record, or if only its node knew that the image declares a volume.
    package static func plan(_ serviceID: String, _ draft: inout Draft) {
        guard let service = draft.snapshot.get(Service.self, serviceID),
            service.spec.isBoundByAnonymousVolumes || mayHaveVolumes(service.spec.taskTemplate, serviceID, draft)
        else { return }
        let started = draft.tasks(of: serviceID) { isNamed($0) && hasStarted($0) }
        let rank = { (task: ClusterTask) in (task.status.state == .running ? 1 : 0, task.createdAt, task.id) }
        var seen = Set<String>()
        for task in started.sorted(by: { rank($0) > rank($1) }) {
            guard let node = task.nodeID.flatMap({ draft.snapshot.read(Node.self, $0, \.description) }) else {
                continue
            }
            let id = SlotHostname.id(of: task, onHost: node.hostname)
            // A task that has exited may never have opened the data, so it only names a slot that has no name.
            guard seen.insert(id).inserted, task.status.state == .running || !draft.snapshot.has(SlotHostname.self, id)
            else { continue }
            let volumes = volumes(of: task, on: node, draft)
            guard !volumes.isEmpty else { continue }
            let shortID = Digest.hex(Digest.sha256(Array(task.id.utf8)).prefix(6))
            record(task.data?.hostname ?? shortID, of: task, on: node, volumes, &draft)
        }
    }

    /// Gives a task the name of its slot. Called when the task gets its node.
    static func name(_ task: inout ClusterTask, on nodeID: String, _ draft: inout Draft) {
        guard
            draft.snapshot.count(SlotHostname.self) > 0 || mayHaveVolumes(task.spec, task.serviceID, draft),
            isNamed(task),
            let node = draft.snapshot.read(Node.self, nodeID, \.description)
        else { return }
        // The slot may have a name from a task that was rejected before the user chose. The previous slot keeps its files and name.
        if let name = nameOfCopiedData(for: task, on: node, draft.snapshot) {
            task.changeData { $0.hostname = name }
            return record(name, of: task, on: node, volumes(of: task, on: node, draft), &draft)
        }
        // Also without data: a backup may be restored into volumes that this task has yet to create.
        if let name = draft.snapshot.read(
            SlotHostname.self, SlotHostname.id(of: task, onHost: node.hostname), \.hostname)
        {
            return task.changeData { $0.hostname = name }
        }
        let volumes = volumes(of: task, on: node, draft)
        guard !volumes.isEmpty else { return }
        let former = slotBeforeRename(of: task, on: node, volumes, draft.snapshot)
        // Not the container's short ID, which would soon stand for two containers. A name of only digits does not resolve.
        let name = former?.hostname ?? "a" + String(Digest.hex(Digest.sha256("hostname \(task.id)")).prefix(11))
        task.changeData { $0.hostname = name }
        record(name, of: task, on: node, volumes, &draft)
        // No other slot may get the name, not even the former one.
        if let former { draft.delete(former) }
    }

    /// Deletes the names of removed services whose volumes and backups are gone.
    package static func prune(_ draft: inout Draft) {
        let snapshot = draft.snapshot
        let removed = snapshot.all(SlotHostname.self) { snapshot.service(ofSlot: $0.slot) == nil }
        lazy var others = Set(
            snapshot.all(VolumeBackup.self).map(\.volume.name)
                + snapshot.all(CSIVolume.self).flatMap { [$0.volumeName, $0.id, "group:" + ($0.spec.group ?? "")] })
        var counts: [[String]: Int] = [:]
        for row in removed.sorted(by: { ($0.updatedAt, $0.id) > ($1.updatedAt, $1.id) }) {
            counts[row.volumes, default: 0] += 1
            let hasData = row.volumes.contains { !snapshot.volumes(named: $0).isEmpty || others.contains($0) }
            if !hasData || counts[row.volumes, default: 0] > removedLimit { draft.delete(row) }
        }
    }

    /// Jobs and one-time commands are short-lived, and the members of a group have the name of their main task.
    private static func isNamed(_ task: ClusterTask) -> Bool {
        task.jobIteration == nil && task.mainTask == nil && task.labels?[Label.command.name] == nil
            && task.spec.containerSpec.map { $0.hostname == nil } == true
    }

    private static func hasStarted(_ task: ClusterTask) -> Bool {
        task.status.state >= .starting && task.mayUseVolumes
    }

    private static func mayHaveVolumes(_ spec: TaskSpec, _ serviceID: String, _ draft: Draft) -> Bool {
        spec.containerSpec?.mounts?.isEmpty == false || !draft.groups.beside(serviceID).isEmpty
    }

    /// The volumes and directories that outlive the task, and that it or a member of its group writes to.
    private static func volumes(of task: ClusterTask, on node: NodeDescription, _ draft: Draft) -> [String] {
        let (snapshot, nodeID) = (draft.snapshot, task.nodeID ?? "")
        let members = draft.groups.beside(task.serviceID).compactMap {
            snapshot.get(Service.self, $0)?.example(slot: task.slot)
        }
        let keepsAnonymous = snapshot.read(Service.self, task.serviceID, \.spec.isBoundByAnonymousVolumes) == true
        var names = Set<String>()
        for writer in [task] + members {
            names.formUnion(writer.localVolumeNames(nodeID: nodeID, node) { $0.readOnly != true })
            if keepsAnonymous { names.formUnion(writer.anonymousVolumes(in: snapshot).map(\.volume.name)) }
            for mount in writer.spec.containerSpec?.mounts ?? []
            where (mount.type == .cluster || mount.mounting != nil) && mount.readOnly != true {
                guard let source = mount.source, !source.isEmpty, !mount.uses(".Task.ID"), !mount.uses(".Task.Name")
                else { continue }
                names.insert((try? TaskPlaceholders(writer, nodeID: nodeID, node: node).expand(source)) ?? source)
            }
        }
        return names.sorted()
    }

    /// The name of the renamed database whose files the task is going to copy.
    private static func nameOfCopiedData(for task: ClusterTask, on node: NodeDescription, _ snapshot: Snapshot)
        -> String?
    {
        guard let use = task.data?.renamedData,
            task.data?.choices?.last(where: { Files.isWithin($0.former, use.source) })?.copies == true
        else { return nil }
        return [use.slot, "\(use.slot)@\(node.hostname)"].compactMap {
            snapshot.read(SlotHostname.self, $0, \.hostname)
        }.first
    }

    /// The slot of a removed service that ran the same program on the same data as a whole. Unrelated services share log directories.
    private static func slotBeforeRename(
        of task: ClusterTask, on node: NodeDescription, _ volumes: [String], _ snapshot: Snapshot
    ) -> SlotHostname? {
        let program = program(of: task, on: node)
        let mounts = task.dataMounts(nodeID: task.nodeID ?? "", node)
        let sources = Set(
            volumes.map { name in
                mounts.filter { $0.name == name }.compactMap { task.data?.copies?[$0.mount.target] }.first ?? name
            })
        // A service that is renamed within its stack cannot take these along.
        let isAnonymous = { (name: String) -> Bool in
            guard let stack = task.labels?[StackLabel.name] else { return false }
            return snapshot.volumes(named: name).contains {
                $0.volume.owner != nil && $0.volume.labels?[StackLabel.name] == stack
            }
        }
        return snapshot.all(SlotHostname.self) { row in
            row.program == program && sources.isSubset(of: row.volumes) && snapshot.service(ofSlot: row.slot) == nil
                && Set(row.volumes).subtracting(sources).allSatisfy(isAnonymous)
        }.max { ($0.updatedAt, $0.id) < ($1.updatedAt, $1.id) }
    }

    private static func program(of task: ClusterTask, on node: NodeDescription) -> String {
        let image = ServiceProgram(ServiceSpec(name: task.serviceName, labels: task.labels, taskTemplate: task.spec))
            .image
        let command = (task.spec.containerSpec?.command ?? []) + (task.spec.containerSpec?.args ?? [])
        let words = [task.slot.map { "\($0)" } ?? node.hostname, image] + command
        return Digest.hex(Digest.sha256(words.joined(separator: "\0")).prefix(8))
    }

    private static func record(
        _ name: String, of task: ClusterTask, on node: NodeDescription, _ volumes: [String], _ draft: inout Draft
    ) {
        let id = SlotHostname.id(of: task, onHost: node.hostname)
        let known = draft.snapshot.get(SlotHostname.self, id)
        var row = known ?? SlotHostname(id: id, slot: task.slotName, hostname: name, at: draft.now)
        (row.hostname, row.volumes, row.program) = (name, volumes, program(of: task, on: node))
        if row != known { draft.put(row) }
    }
}
