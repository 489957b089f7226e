import DockerAPI
package import Model
package import Scheduler
package import Store

/// Which services belong to which others, as of one snapshot.
package struct ServiceGroups: Sendable {
    /// From members to their main services; by id.
    private var mains: [String: String] = [:]
    private var besides: [String: [String]] = [:]
    private var befores: [String: [String]] = [:]
    /// Members whose main service does not exist.
    private var lost: [String] = []

    package init(_ snapshot: Snapshot) {
        let members = snapshot.services(with: .groupMember).compactMap { service in
            service.spec.group.map { (service, $0) }
        }
        let ordered = members.sorted { left, right in
            (left.1.order, left.0.name ?? "") < (right.1.order, right.0.name ?? "")
        }
        for (service, member) in ordered {
            var names = member.mainNames(service.spec.labels).map { $0.lowercased() }
            if let name = service.mainName, names.contains(name) { names = [name] }
            let candidates = names.flatMap { snapshot.named(Service.self, $0) }.filter { $0.spec.group == nil }
            // Another team may take the name of a main service that was removed.
            guard let main = candidates.first(where: { service.team?.owns($0.spec.labels) ?? true })?.id else {
                lost.append(service.id)
                continue
            }
            mains[service.id] = main
            if member.role == .beside {
                besides[main, default: []].append(service.id)
            } else {
                befores[main, default: []].append(service.id)
            }
        }
    }

    /// Notes on a member that its main service is in its own stack. Once that is removed, the member must not join one outside.
    package static func rememberMain(of serviceID: String, _ draft: inout Draft) {
        guard let main = draft.groups.main(of: serviceID).flatMap({ draft.snapshot.get(Service.self, $0) }),
            var service = draft.snapshot.get(Service.self, serviceID), service.spec.stack != nil,
            service.spec.stack == main.spec.stack, service.mainName != main.name?.lowercased()
        else { return }
        service.mainName = main.name?.lowercased()
        draft.put(service)
    }

    /// The main service of a member; nil if it does not exist.
    package func main(of serviceID: String) -> String? { mains[serviceID] }

    /// The services beside whose tasks others run.
    package var accompanied: some Collection<String> { besides.keys }

    /// Services whose tasks run beside each task of this one.
    func beside(_ serviceID: String) -> [String] { besides[serviceID] ?? [] }

    /// Services whose tasks run before each task of this one, in their order.
    package func before(_ serviceID: String) -> [String] { befores[serviceID] ?? [] }

    /// The services with those that belong to them: each main service before its members, which follow it in the same round.
    package func completing(_ serviceIDs: [String]) -> [String] {
        guard !mains.isEmpty || !lost.isEmpty else { return serviceIDs }
        var seen: Set<String> = []
        var result: [String] = []
        for id in serviceIDs + lost {
            let main = mains[id] ?? id
            for id in [main] + before(main) + (besides[main] ?? []) where seen.insert(id).inserted { result.append(id) }
        }
        return result
    }

    /// Has the scheduler look for a node with room for the members as well, which go wherever the task goes.
    func add(to task: inout PendingTask, _ snapshot: Snapshot) {
        guard befores[task.serviceID] != nil || besides[task.serviceID] != nil else { return }
        for member in (before(task.serviceID) + beside(task.serviceID)).compactMap({ snapshot.get(Service.self, $0) }) {
            task.require(member.platforms(for: member.spec.taskTemplate))
            let demand = member.spec.effectiveTaskSpec.isolationDemand
            if !demand.isEmpty { task.isolations.append(demand) }
        }
        for id in besides[task.serviceID] ?? [] {
            let resources = snapshot.get(Service.self, id)?.spec.taskTemplate.resources
            task.reservation = task.reservation + Reservation(resources?.reservations)
            task.need = task.need + Need(resources, peak: snapshot.learnedUsage(of: id))
        }
    }

    /// Room on a node that is kept for a member, whose task is still to come or waits.
    package struct KeptRoom: Equatable {
        package let mainTaskID: String
        package let nodeID: String
        package let reservation: Reservation
    }

    /// What a main task was placed with, and its members have not taken yet.
    func keptRoom(in snapshot: Snapshot) -> [KeptRoom] {
        var rooms: [KeptRoom] = []
        for (mainID, members) in besides.sorted(by: { $0.key < $1.key }) {
            let mainTasks = snapshot.tasks(ofService: mainID).filter {
                $0.desiredState <= .running && $0.status.state >= .assigned && !$0.status.state.isTerminal
            }
            for member in members where !mainTasks.isEmpty {
                let resources = snapshot.get(Service.self, member)?.spec.taskTemplate.resources
                let reservation = Reservation(resources?.reservations)
                if reservation == .none { continue }
                let own = Dictionary(grouping: snapshot.tasks(ofService: member)) { $0.mainTask?.id ?? "" }
                for task in mainTasks where Self.lacksTask(own[task.id] ?? []) {
                    guard let nodeID = task.nodeID else { continue }
                    rooms.append(KeptRoom(mainTaskID: task.id, nodeID: nodeID, reservation: reservation))
                }
            }
        }
        return rooms
    }

    /// Whether a member's task is still to come. One that has a node counts there, and one that has ended for good needs no room.
    private static func lacksTask(_ tasks: [ClusterTask]) -> Bool {
        if tasks.contains(where: { $0.status.state >= .assigned && !$0.status.state.isTerminal }) { return false }
        return tasks.isEmpty || tasks.contains { $0.desiredState <= .running && !$0.status.state.isTerminal }
    }

    /// Whether the task, or what runs beside it, keeps data on its node.
    package func hasLocalVolume(_ task: ClusterTask, _ snapshot: Snapshot) -> Bool {
        task.boundVolumes != nil || task.spec.hasLocalVolume || task.mayHaveFolder
            || membersHaveLocalVolumes(task.serviceID, snapshot)
            || Self.hasAnonymousVolume(task, snapshot)
    }

    /// Whether a move would leave data of the task behind, or would have to detach a volume.
    package func keepsData(_ task: ClusterTask, _ snapshot: Snapshot) -> Bool {
        hasLocalVolume(task, snapshot) || !task.spec.clusterMounts.isEmpty
            || task.passesAnonymousVolumes && snapshot.read(Service.self, task.serviceID, \.spec.replicas) == 1
                && !task.anonymousVolumes(in: snapshot).isEmpty
    }

    /// Only nodes know of anonymous volumes, which an image may declare.
    private static func hasAnonymousVolume(_ task: ClusterTask, _ snapshot: Snapshot) -> Bool {
        guard task.jobIteration == nil, task.slot != nil, snapshot.count(ClusterVolume.self) > 0 else { return false }
        let hasBinding = !snapshot.volumes(boundTo: task.slotName).isEmpty
        guard hasBinding || !snapshot.volumes(ownedBy: task.slotName).isEmpty else {
            // A new database may be a removed one under another name.
            return task.nodeID == nil && task.labels?[StackLabel.name] != nil
                && snapshot.read(Service.self, task.serviceID) { RenamedDatabase(for: task, of: $0, snapshot) != nil }
                    == true
        }
        // The only replica may be in any slot, if the service had more before.
        let isBound = snapshot.read(Service.self, task.serviceID) { $0.spec.isBoundByAnonymousVolumes } == true
        return isBound || hasBinding && (task.slot == 1 || task.passesAnonymousVolumes)
    }

    /// Whether a service that runs beside this one mounts a local volume.
    package func membersHaveLocalVolumes(_ serviceID: String, _ snapshot: Snapshot) -> Bool {
        beside(serviceID).contains { snapshot.read(Service.self, $0, \.spec.taskTemplate.hasLocalVolume) == true }
    }

    /// A volume of a member that two of its tasks must not write to. Two main tasks in a slot would each have such a task.
    func exclusiveVolume(beside serviceID: String, _ snapshot: Snapshot) -> String? {
        guard snapshot.read(Service.self, serviceID, { $0.spec.allowsSharedVolumes }) == false else { return nil }
        return beside(serviceID).lazy.compactMap { snapshot.get(Service.self, $0)?.spec.exclusiveVolume }.first
    }

    /// Whether a member that the task needs does not run beside it. What has ended for good is not missed.
    package func isMissing(beside task: ClusterTask, in snapshot: Snapshot) -> Bool {
        guard let needed = task.neededMembers, let nodeID = task.nodeID else { return false }
        let tasks = snapshot.taskSet(onNode: nodeID).filter { $0.mainTask?.id == task.id }
        return beside(task.serviceID).filter(needed.contains).contains { id in
            let own = tasks.filter { $0.serviceID == id }
            return !own.contains(where: \.isServing)
                && (own.isEmpty || own.contains { $0.desiredState <= .running || !$0.status.state.isTerminal })
        }
    }

    /// The slots of a service's group that get no requests, or soon will not, because another service of the group is being updated there.
    func slotsInterrupted(byOthersThan serviceID: String, in snapshot: Snapshot) -> Set<SlotKey> {
        let main = mains[serviceID] ?? serviceID
        var slots: Set<SlotKey> = []
        var held: Set<SlotKey> = []
        for id in [main] + beside(main) where id != serviceID {
            guard let status = snapshot.get(Service.self, id)?.updateStatus, UpdateState.isUnderWay(status.state),
                let startedAt = status.startedAt
            else { continue }
            // Restarts are left out: two updates that tolerate failures would wait for each other for ever.
            let new = snapshot.taskSet(ofService: id).filter {
                $0.desiredState <= .running && $0.createdAt >= startedAt && $0.notBefore == nil
            }
            slots.formUnion(new.compactMap(Slot.key))
            held.formUnion(new.filter { Succession.predecessor(of: $0, in: snapshot) != nil }.compactMap(Slot.key))
        }
        guard !slots.isEmpty else { return [] }
        let serving = snapshot.taskSet(ofService: main).filter { $0.isServing && !isMissing(beside: $0, in: snapshot) }
        return slots.subtracting(serving.compactMap(Slot.key)).union(held)
    }
}

extension ClusterTask {
    /// Binds a member's task to the one that it belongs to.
    mutating func join(_ main: ClusterTask) {
        mainTask = MainTask(main)
        nodeID = main.nodeID
    }
}
