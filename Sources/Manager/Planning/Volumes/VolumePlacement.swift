import Model
import Platform
import Scheduler
import Store

/// Directs waiting tasks to the nodes that have their data, during one `SchedulingPass`.
struct VolumePlacement {
    /// How long replicas with a new volume wait for further services of a stack that `docker stack deploy` creates.
    static let stackPause: Duration = .seconds(3)

    private let snapshot: Snapshot
    private let now: Timestamp
    private let context: PlacementContext
    /// Those during which no task may start with their volumes.
    private let operations: [VolumeOperation]
    /// The operation that stops the tasks of a slot, by the name of that slot.
    private var operationsBySlot: [String: VolumeOperation] = [:]
    private let awaited: [ClusterVolume]
    /// The slot that is placed first, by stack and new shared volume. The others follow it in the next round.
    private var creators: [String: String] = [:]
    /// The time at which the youngest service of each stack was created.
    private var creations: [String: Timestamp] = [:]

    private let asksForFolders: Bool
    /// The surveys of this pass, by service and folders. All new replicas of a service share one.
    private var surveys: [[String]: FolderSurvey] = [:]

    /// The questions to nodes that the tasks so far wait for, and that are not in the state yet.
    var newProbes: [FolderProbe] {
        surveys.values.flatMap(\.newProbes).sorted { ($0.id, $0.serviceID) < ($1.id, $1.serviceID) }
    }

    init(_ snapshot: Snapshot, _ context: PlacementContext, folders: FolderSurvey.Mode, at now: Timestamp) {
        asksForFolders = folders == .asking
        self.now = now
        self.snapshot = snapshot
        self.context = context
        operations = snapshot.operations.filter(\.holdsTasks)
        awaited = snapshot.awaitedVolumes
        for operation in operations.reversed() {
            for slot in VolumeGroup(of: operation, snapshot).slots { operationsBySlot[slot] = operation }
        }
    }

    /// The operation that would stop the task if it got a node. A task that it stops must be held too, even if it no longer mounts the
    /// operation's volumes. Otherwise the slot would get one task after the other, and the operation would never see them all stopped.
    func operation(stopping task: ClusterTask) -> VolumeOperation? {
        guard task.slot != nil else { return operations.first { $0.stops(global: task, snapshot) } }
        return operationsBySlot.isEmpty ? nil : operationsBySlot[task.slotName]
    }

    /// - Parameters:
    ///   - group: a single task.
    ///   - load: the present load of a node, by its ID.
    mutating func direct(_ group: inout SchedulingPass.Group, load: (String) -> NodeLoad?) {
        if case let records = awaitedVolumes(of: group.tasks[0]), !records.isEmpty {
            return group.hold(VolumeWait.text(for: group.tasks[0].slotName, at: records, snapshot))
        }
        if let operation = operation(stopping: group.tasks[0]) {
            return group.hold(VolumeWait.text(for: operation, snapshot))
        }
        if let note = snapshot.loadWait(for: group.tasks[0]) { return group.hold(note) }
        let survey = survey(for: group.tasks[0])
        if let (path, hostname) = survey?.awaited {
            return group.hold(TaskNote("checking whether \(hostname) has \(path)", .awaitsFolderReport))
        }
        if let note = RenamedDatabase.wait(ofGlobal: group.tasks[0], snapshot) { return group.hold(note) }
        guard group.tasks[0].nodeID == nil, let volumes = context.volumes(of: group.tasks[0]) else { return }
        let home = VolumeHome(volumes, snapshot)
        let operation = operations.first { operation in
            home.records.contains { operation.concerns($0.volume.name, on: $0.nodeID) }
        }
        if let operation { return group.hold(VolumeWait.text(for: operation, snapshot)) }
        if let note = volumes.renamedDatabase?.wait(at: home, snapshot) { return group.hold(note) }
        switch home {
        case .anywhere:
            if let (path, host) = survey?.unasked {
                return group.hold(VolumeWait.text(for: volumes.slot, folder: path, mayBeOn: host))
            }
            group.nodeIDs = survey?.nodeIDs
            chooseFirstNode(&group, volumes)
        case .undecided(let records): group.hold(VolumeWait.text(for: volumes.slot, among: records))
        case .node(let records):
            guard let node = snapshot.get(Node.self, records[0].nodeID), let load = load(node.id),
                !records.contains(where: { $0.state == .missing })
            else {
                if volumes.isBinding { group.hold(VolumeWait.text(for: volumes.slot, at: records, snapshot)) }
                group.note = volumes.isBinding ? nil : .leftData(on: "\(records[0].hostname), which has left")
                return
            }
            if asksForFolders, let wait = CopyGate.wait(of: group.tasks[0], in: volumes.service, snapshot, at: now) {
                group.retry = wait.retry
                return group.hold(wait.note)
            }
            direct(&group, to: node, load: load, volumes, records)
        }
    }

    /// Nil if the task has no folder whose place is open.
    private mutating func survey(for task: ClusterTask) -> FolderSurvey? {
        guard asksForFolders, context.hasLocalVolume(task), let service = snapshot.get(Service.self, task.serviceID),
            !service.spec.leavesDataBehind
        else { return nil }
        var paths: [String] = []
        if task.nodeID == nil, let volumes = context.volumes(of: task) {
            let bound = volumes.bound.filter(snapshot.counts).map(\.volume.name)
            paths = volumes.fixedNames + (bound.isEmpty ? service.spec.volumeGroup : [])
            paths.removeAll(where: bound.contains)
        } else if task.slot == nil, task.mainTask == nil, service.spec.stack != nil {
            // The answers show whether a missing path stands for a directory, which the node then creates.
            paths = task.localVolumeNames(nodeID: "", nil) { !$0.uses(".Node.") }.filter {
                snapshot.volumes(named: $0).isEmpty
            }
        }
        paths = Set(paths.filter(NodeVolume.isFolder)).sorted()
        guard !paths.isEmpty else { return nil }
        let key = [service.id] + paths
        if surveys[key] == nil { surveys[key] = FolderSurvey(of: paths, for: service, snapshot, at: now) }
        return surveys[key]
    }

    /// The volumes of a restored cluster that the task waits for. That includes tasks which would otherwise start without their data.
    private func awaitedVolumes(of task: ClusterTask) -> [ClusterVolume] {
        guard !awaited.isEmpty else { return [] }
        guard let node = task.nodeID.flatMap({ snapshot.get(Node.self, $0) }) else {
            return awaited.filter { $0.slots.contains(task.slotName) }
        }
        let names = task.localVolumeNames(nodeID: node.id, node.description)
        return awaited.filter {
            $0.slots.isEmpty && $0.hostname == node.description.hostname && names.contains($0.volume.name)
        }
    }

    private func direct(
        _ group: inout SchedulingPass.Group, to node: Node, load: NodeLoad, _ volumes: SlotVolumes,
        _ records: [ClusterVolume]
    ) {
        let task = group.tasks[0]
        var bound = group
        bound.pending.nodeID = node.id
        bound.pending.isBoundToData = volumes.isBinding
        // The task before it holds its memory and its ports until it has stopped. Versions that run side by side, and runs of a job, do not
        // stop for each other.
        let spec = volumes.service.spec
        let isReplacing = !spec.isBlueGreen && volumes.service.serving == nil && !spec.isJob
        let staying = DisplacementPass.loadOfStaying(on: node, context, snapshot, before: isReplacing ? task : nil)
        let objection = Scheduler.objection(to: bound.pending, on: staying)
        // A new leader waits for the node, which is most likely there.
        let isAwaited = node.isActive && node.status.isDoubted
        if !volumes.isBinding, !isAwaited, let objection, isReplacing || !isInUse(beside: task, on: node),
            DisplacementPass.choice(for: bound, on: [load], context, snapshot) == nil
        {
            group.note = .leftData(on: "\(node.description.hostname): \(objection)")
            return
        }
        bound.wait = VolumeWait.text(for: volumes.slot, at: records, objection: objection, snapshot)
        group = bound
    }

    /// Keeps a single replica with anonymous volumes that do not bind it, as long as their node can run it.
    func prefer(_ group: inout SchedulingPass.Group, load: (String) -> NodeLoad?) {
        let task = group.tasks[0]
        guard group.pending.nodeID == nil, group.isPlaceable, task.passesAnonymousVolumes,
            snapshot.read(Service.self, task.serviceID, { $0.spec.replicas == 1 }) == true
        else { return }
        let nodes = task.anonymousVolumes(in: snapshot).filter { $0.isReleased != true }.map(\.nodeID)
        let earlier = snapshot.taskSet(ofService: task.serviceID).filter { $0.mayUseVolumes && $0.slot == task.slot }
        let last = earlier.max { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }?.nodeID ?? nodes.first
        guard let last, nodes.contains(last), let load = load(last),
            Scheduler.objection(to: group.pending, on: load) == nil
        else { return }
        group.pending.nodeID = last
    }

    /// Whether another version or run uses the slot's data on the node. Nothing is lost while the task waits for room there.
    private func isInUse(beside task: ClusterTask, on node: Node) -> Bool {
        guard let service = snapshot.get(Service.self, task.serviceID), service.fits(on: node)
        else { return false }
        return snapshot.taskSet(onNode: node.id).contains { other in
            other.serviceID == task.serviceID && other.slot == task.slot && other.id != task.id
                && other.desiredState <= .running && !other.status.state.isTerminal
        }
    }

    /// Lets one task choose the node of volumes that services of a stack will share.
    private mutating func chooseFirstNode(_ group: inout SchedulingPass.Group, _ volumes: SlotVolumes) {
        let spec = volumes.service.spec
        guard volumes.isBinding, let stack = spec.stack else { return }
        if let end = endOfPause(for: volumes, in: stack) {
            group.retry = end
            return group.hold(VolumeWait.forStack)
        }
        let isData = { [snapshot] (name: String) in !NodeVolume.isFolder(name) || !snapshot.isKnownAsNoData(name) }
        for name in (spec.volumeGroup + volumes.ownNames).filter(isData) {
            let key = "\(stack) \(name)"
            if let first = creators[key], first != volumes.slot {
                return group.hold(VolumeWait.text(for: name, firstUsedBy: first))
            }
            creators[key] = volumes.slot
        }
        guard !spec.volumeGroupConstraints.isEmpty, spec.volumeGroup.contains(where: isData) else { return }
        var placement = group.pending.placement ?? Placement()
        placement.constraints = (placement.constraints ?? []) + spec.volumeGroupConstraints
        group.pending.placement = placement
    }

    /// Docker's client creates the services of a stack in any order, and does not say which of them share a volume. Replicas that were
    /// spread at once could not join a single replica that comes a moment later.
    private mutating func endOfPause(for volumes: SlotVolumes, in stack: String) -> Timestamp? {
        let spec = volumes.service.spec
        guard spec.replicas ?? 0 > 1, !spec.hasStackNotes,
            volumes.fixedNames.contains(where: { !volumes.ownNames.contains($0) && snapshot.volumes(named: $0).isEmpty }
            )
        else { return nil }
        let youngest =
            creations[stack] ?? snapshot.all(Service.self) { $0.spec.stack == stack }.map(\.createdAt).max() ?? now
        creations[stack] = youngest
        // A time in the future is from a leader whose clock ran ahead.
        return youngest <= now && now < youngest + Self.stackPause ? youngest + Self.stackPause : nil
    }
}
