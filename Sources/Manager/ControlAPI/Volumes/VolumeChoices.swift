import DataPlanning
import Model
import Planning
import Platform
import Reconciliation
import Store

/// What users decide about the data of a slot: which copy it uses, or that it goes on without it.
struct VolumeChoices {
    private let view: AccessView
    private var draft: Draft
    /// The slot that is being changed.
    private var task: ClusterTask
    private var volumes: SlotVolumes

    /// The writes of the decision.
    var transaction: Transaction { draft.transaction }

    /// - Parameter reference: a slot such as `db.1`, or a service that has only one.
    /// - Throws: `Refusal` if there is no such slot, or the caller may not change its service.
    init(_ reference: String, _ view: AccessView, at now: Timestamp) throws {
        self.view = view
        draft = Draft(view.snapshot, now: now, monotonic: .zero, identifiers: UpdateRehearsal.Identifiers())
        let (service, number) = try Self.slot(reference, view)
        task = service.example(slot: number)
        guard service.spec.group == nil, !service.spec.isGlobal,
            let volumes = SlotVolumes(task, draft.groups, view.snapshot)
        else {
            let reason = service.spec.group.map { "its tasks follow those of \($0.service)" } ?? "it is global"
            throw Refusal(.invalid, "\(task.serviceName) is not bound to volumes: \(reason)")
        }
        self.volumes = volumes
    }

    private static func slot(_ reference: String, _ view: AccessView) throws -> (Service, Int) {
        if (try? view.find(Service.self, reference)) == nil, let dot = reference.lastIndex(byte: "."),
            let number = Int(reference[dot...].dropFirst()), number > 0
        {
            return (try view.find(Service.self, String(reference[..<dot]), for: .write), number)
        }
        let service = try view.find(Service.self, reference, for: .write)
        let slots = Set(Slot.group(view.snapshot.tasks(ofService: service.id)).compactMap(\.number)).sorted()
        guard slots.count <= 1 else {
            let name = service.spec.name ?? service.id
            throw Refusal(.invalid, "\(name) has \(slots.count) tasks. Name one of them, such as \(name).\(slots[0])")
        }
        return (service, slots.first ?? view.snapshot.firstSlot(of: service))
    }

    /// Binds the slot, and those that must run with it, to the volumes of a node. Tasks that run elsewhere stop.
    ///
    /// - Returns: the volumes that they are bound to now.
    mutating func bind(to node: Node, allowsEmpty: Bool) throws -> [ClusterVolume] {
        try forEachSharer { try $0.bindSlot(to: node, allowsEmpty: allowsEmpty) }
            .compactMap { draft.snapshot.get(ClusterVolume.self, $0.id) }
    }

    /// Lets the slot, and those that must run with it, start on any node. The volumes stay on their nodes.
    ///
    /// - Returns: the volumes that were given up, as they were before.
    mutating func release() throws -> [ClusterVolume] { try forEachSharer { try $0.releaseSlot() } }

    /// Makes a change for the slot and for all that share its volumes in its stack. Left behind, those would work on another copy.
    private mutating func forEachSharer(
        _ change: (inout VolumeChoices) throws -> [ClusterVolume]
    ) throws -> [ClusterVolume] {
        let snapshot = draft.snapshot
        var slots = [(task, volumes)]
        var index = 0
        while index < slots.count {
            let own = slots[index].1
            for slot in own.bound.flatMap(\.slots) where !slots.contains(where: { $0.1.slot == slot }) {
                guard let other = snapshot.service(usingSlot: slot), other.id != own.service.id,
                    other.spec.stack != nil,
                    other.spec.stack == own.service.spec.stack, other.spec.hasOneSlot || own.service.spec.hasOneSlot,
                    let number = slot.split(byte: ".").last.flatMap({ Int($0) }),
                    let theirs = SlotVolumes(other.example(slot: number), draft.groups, snapshot),
                    theirs.bound.contains(where: { own.bound.map(\.id).contains($0.id) })
                else { continue }
                slots.append((other.example(slot: number), theirs))
            }
            index += 1
        }
        for (_, volumes) in slots { try checkRights(for: volumes.bound, of: volumes.service) }
        let services = Set(slots.map(\.1.service.id))
        if services.count > 1 { unbindUnusedSlots(of: services, from: volumes.bound) }
        var records: [ClusterVolume] = []
        for (next, before) in slots {
            (task, volumes) = (next, SlotVolumes(next, draft.groups, draft.snapshot) ?? before)
            for record in try change(&self) where !records.contains(where: { $0.id == record.id }) {
                records.append(record)
            }
        }
        try checkRights(for: records.compactMap { snapshot.get(ClusterVolume.self, $0.id) }, of: volumes.service)
        return records
    }

    /// Refuses a caller with labels a decision about the services or volumes of others.
    private func checkRights(for records: [ClusterVolume], of service: Service) throws(Refusal) {
        guard view.policy?.allows(.write, .volume) == false else { return }
        guard view.allows(.write, service), records.allSatisfy({ view.allows(.write, $0) }) else {
            throw Refusal(
                .forbidden,
                "Permission denied: \(view.caller) may not change all volumes and services that this affects. "
                    + "Ask an administrator")
        }
    }

    /// A slot that was scaled away would return to the copy that the others leave.
    private mutating func unbindUnusedSlots(of services: Set<String>, from records: [ClusterVolume]) {
        let snapshot = draft.snapshot
        for var record in records {
            record.slots.removeAll { slot in
                snapshot.service(usingSlot: slot) == nil
                    && snapshot.service(ofSlot: slot).map { services.contains($0.id) } == true
            }
            draft.put(record)
        }
    }

    private mutating func bindSlot(to node: Node, allowsEmpty: Bool) throws -> [ClusterVolume] {
        let host = node.description.hostname
        let names = volumes.names(on: node)
        guard !names.isEmpty || !volumes.anonymous(on: node.id).isEmpty else {
            let advice = ". To start it without its anonymous volumes, run 'clusterctl volume release \(volumes.slot)'"
            throw Refusal(
                .invalid, "\(volumes.slot) mounts no local volume on \(host)" + (volumes.bound.isEmpty ? "" : advice))
        }
        guard !node.status.hasLeft else { throw Refusal(.invalid, "\(host) has left the cluster") }
        let known = draft.snapshot.volumes(onNode: node.id)
        if let other = known.first(where: { names.contains($0.volume.name) && !volumes.mayUse($0) }) {
            throw Refusal(
                .forbidden,
                "the volume \(other.volume.name) on \(host) does not belong to the team of \(volumes.slot). Choose another node"
            )
        }
        let absent = names.filter { name in !known.contains { $0.volume.name == name && $0.state == .present } }
        let areAllFolders = absent.allSatisfy(NodeVolume.isFolder)
        guard absent.isEmpty || allowsEmpty || !node.hasRegistered else {
            throw Refusal(
                .invalid,
                areAllFolders
                    ? "the managers know of no \(absent.joined(separator: ", ")) on \(host). With --empty, the task starts there "
                        + "with whatever the node has at that path"
                    : "\(host) has no volume \(absent.joined(separator: ", ")). 'clusterctl volume ls --cluster' shows the copies. "
                        + "Use --empty to start there without the data")
        }
        for var record in known where absent.contains(record.volume.name) {
            (record.state, record.volume.size) = (.requested, nil)
            draft.put(record)
        }
        VolumeBinder.bind(task, on: node, as: .requested, &draft)
        draft.confirmPrimary(of: draft.snapshot.volumes(boundTo: volumes.slot).filter { $0.nodeID == node.id })
        stopTasks { $0.nodeID != node.id }
        return draft.snapshot.volumes(boundTo: volumes.slot).filter { $0.nodeID == node.id }
    }

    private mutating func releaseSlot() throws -> [ClusterVolume] {
        var released = volumes.bound
        for var record in released {
            record.isReleased = true
            VolumeBinder.unbind(volumes.slot, from: record, &draft)
        }
        // Otherwise it would go to an older copy without a word. It does join the copies that other tasks are working with.
        while case let copies = unusedCopies(), !copies.isEmpty {
            for var record in copies {
                record.isReleased = true
                draft.put(record)
            }
            released += copies
        }
        guard !released.isEmpty else {
            throw Refusal(
                .invalid,
                "\(volumes.slot) has no data of its own to give up. To start it with empty volumes, run "
                    + "'clusterctl volume bind --empty \(volumes.slot) NODE'")
        }
        stopTasks { _ in true }
        return released
    }

    /// The copies that the slot would go to or choose from, apart from those that other slots use on nodes that are up.
    private func unusedCopies() -> [ClusterVolume] {
        let snapshot = draft.snapshot
        guard let volumes = SlotVolumes(task, draft.groups, snapshot) else { return [] }
        return VolumeHome(volumes, snapshot).records.filter { record in
            let isUp = snapshot.read(Node.self, record.nodeID) { $0.status.state != .down } ?? false
            return record.isReleased != true
                && !(isUp && record.slots.contains { snapshot.service(usingSlot: $0) != nil })
        }
    }

    /// Stops tasks of the slot. Their successors do not wait for them if their node is down.
    private mutating func stopTasks(where isLeaving: (ClusterTask) -> Bool) {
        let number = task.slot
        for var other in draft.tasks(of: task.serviceID, where: { $0.slot == number && $0.nodeID != nil })
        where isLeaving(other) && (other.desiredState <= .running || !other.status.state.isTerminal) {
            other.desiredState = max(other.desiredState, .shutdown)
            other.boundVolumes = nil
            if other.volumeWait != nil { other.status.error = nil }
            draft.put(other)
        }
    }
}
