package import Model
import Platform
package import Store

/// The local volumes and the folders that a task of a numbered slot needs, with those of the members that run beside it.
package struct SlotVolumes {
    private enum Limits {
        /// Slots of a job that are bound. A job may have a hundred thousand, and a record lists its slots.
        static let jobSlots = 1_000
    }

    /// The slot's name in records.
    package let slot: String
    package let service: Service
    /// The task, and one like it for each member.
    private let tasks: [ClusterTask]
    private let snapshot: Snapshot

    /// Nil for tasks of global services and of members, which have their node by other rules.
    package init?(_ task: ClusterTask, _ groups: ServiceGroups, _ snapshot: Snapshot) {
        guard let number = task.slot, task.mainTask == nil, task.jobIteration == nil || number <= Limits.jobSlots,
            let service = snapshot.get(Service.self, task.serviceID)
        else { return nil }
        slot = task.slotName
        self.service = service
        self.snapshot = snapshot
        tasks = [task] + groups.beside(service.id).compactMap { snapshot.get(Service.self, $0)?.example(slot: number) }
    }

    /// Whether the task waits for its data. If not, it only prefers the node that has it.
    package var isBinding: Bool { !service.spec.leavesDataBehind }

    /// The names of the named volumes on a node, with placeholders filled in.
    package func names(on node: Node) -> [String] { names(nodeID: node.id, node.description) { _ in true } }

    /// The names of the volumes that only this slot writes to, as far as they are the same on every node.
    var ownNames: [String] {
        names(nodeID: "", nil) { !$0.uses(".Node.") && (service.spec.hasOneSlot || $0.uses(".Task.Slot")) }
    }

    /// The names of all named volumes that are the same on every node.
    package var fixedNames: [String] { names(nodeID: "", nil) { !$0.uses(".Node.") } }

    /// The anonymous volumes that keep the task on their node, on all nodes.
    package var anonymous: [ClusterVolume] {
        guard service.spec.isBoundByAnonymousVolumes else { return [] }
        return tasks.flatMap { $0.anonymousVolumes(in: snapshot) }
    }

    /// The same on one node.
    package func anonymous(on nodeID: String) -> [ClusterVolume] { anonymous.filter { $0.nodeID == nodeID } }

    /// The records that the slot is bound to, and that the task would mount or that have its database. Those of former versions stay for
    /// a rollback.
    package var bound: [ClusterVolume] {
        snapshot.volumes(boundTo: slot).filter {
            $0.volume.mounting == nil && (mounts($0) || hasDatabase($0)) && mayUse($0)
        }
    }

    /// The data that the slot may have had under another name.
    var renamedDatabase: RenamedDatabase? { RenamedDatabase(for: tasks[0], of: service, snapshot) }

    /// The former places whose data the task takes along (`DataChange`).
    package var copied: [ClusterVolume] { copies.map(\.record) }

    /// The new places to which other slots have copied the data of this one.
    var finishedCopies: [ClusterVolume] { tasks.flatMap { DataChange.all(of: $0, snapshot) }.compactMap(\.copy) }

    /// The changes of mounts for which the task copies data.
    var copies: [DataChange] { tasks.flatMap { DataChange.copies(for: $0, snapshot) }.map(\.change) }

    /// Whether an anonymous volume is neither mounted nor copied, because the task has a mount with a source at its path.
    func isReplaced(_ record: ClusterVolume) -> Bool {
        guard let task = tasks.first(where: { $0.slotName == record.volume.owner }) else { return false }
        let mount = task.spec.containerSpec?.mounts?.first { $0.target == record.volume.target }
        return mount?.source?.isEmpty == false && !copied.contains(record)
    }

    /// False for a volume that its node would refuse, because it is not the team's. It is neither the slot's data nor bound to it.
    package func mayUse(_ record: ClusterVolume) -> Bool {
        guard !record.volume.isFolder else { return true }
        if let task = tasks.first(where: { $0.slotName == record.volume.owner }) {
            return task.team(mounting: nil)?.mayMount(record.volume) ?? true
        }
        guard tasks.contains(where: { $0.volumeLimit != nil }) else { return true }
        return team(mounting: record.volume.name, on: record.nodeID)?.mayMount(record.volume) ?? true
    }

    /// The team that must own a named volume on a node; nil if any volume of that name may be mounted.
    package func team(mounting name: String, on nodeID: String) -> Team? {
        let node = snapshot.read(Node.self, nodeID, \.description)
        let isGranted = tasks.contains { task in
            task.localVolumeNames(nodeID: nodeID, node) { task.team(mounting: $0) == nil }.contains(name)
        }
        return isGranted ? nil : tasks.lazy.compactMap(\.volumeLimit?.team).first
    }

    /// Whether the slot's database has last run on it, and no other source takes its path. Any other node would start it empty.
    private func hasDatabase(_ record: ClusterVolume) -> Bool {
        let mounts = tasks[0].spec.containerSpec?.mounts ?? []
        return tasks[0].formerUses(in: snapshot).contains { used, use in
            used.id == record.id && !mounts.contains { $0.target == use.target && $0.source?.isEmpty == false }
                && tasks[0].keepsDatabase(at: use.target)
        }
    }

    private func mounts(_ record: ClusterVolume) -> Bool {
        if let owner = record.volume.owner, tasks.contains(where: { $0.slotName == owner }) {
            return service.spec.isBoundByAnonymousVolumes
        }
        let description =
            snapshot.read(Node.self, record.nodeID, \.description)
            ?? NodeDescription(
                hostname: record.hostname, platform: .init(architecture: nil, os: nil), resources: Resources(),
                engine: EngineDescription(engineVersion: ""))
        return names(nodeID: record.nodeID, description) { _ in true }.contains(record.volume.name)
    }

    private func names(nodeID: String, _ node: NodeDescription?, where isWanted: (Mount) -> Bool) -> [String] {
        Set(tasks.flatMap { $0.localVolumeNames(nodeID: nodeID, node, where: isWanted) }).sorted()
    }
}

extension Service {
    /// A task as the service would have it in a slot.
    package func example(slot: Int?) -> ClusterTask {
        var task = ClusterTask(
            id: "next", createdAt: .zero, spec: spec.effectiveTaskSpec, serviceID: id, serviceName: spec.name ?? id,
            slot: slot)
        task.labels = spec.labels
        task.volumeLimit = volumeLimit
        task.ports = endpoint.ports
        if spec.stack == nil, spec.isBoundByAnonymousVolumes { task.changeData { $0.keepsAnonymousVolumes = true } }
        return task
    }
}
