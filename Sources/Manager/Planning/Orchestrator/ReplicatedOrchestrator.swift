import Model
import Store

/// Keeps as many slots filled as a replicated service asks for.
enum ReplicatedOrchestrator {
    static func plan(_ service: Service, _ draft: inout Draft) {
        guard let replicas = service.spec.replicas else { return }
        let wanted = Int(clamping: replicas)
        let tasks = draft.snapshot.taskSet(ofService: service.id)
        // Most slots have an active task, and need no closer look.
        var active: Set<SlotKey> = []
        tasks.each { task in
            if task.desiredState <= .running, let key = Slot.key(of: task) { active.insert(key) }
        }
        let idle = Slot.group(
            tasks.filter { $0.desiredState > .running && Slot.key(of: $0).map(active.contains) != true })
        let empty = idle.filter { !$0.isSettled(for: service) }
        let occupied = active.count + idle.count - empty.count
        if occupied < wanted {
            let known = Set(active.compactMap(\.number) + idle.compactMap(\.number))
            fill(service, empty: empty, known: known, missing: wanted - occupied, &draft)
        } else if occupied > wanted {
            let slots = Slot.group(Array(tasks.tasks)).filter { $0.hasActive || $0.isSettled(for: service) }
            let canaries = surplusCanaries(slots, in: service, draft).prefix(occupied - wanted)
            let keys = Set(canaries.map(\.key))
            let others = slots.filter { !keys.contains($0.key) }
            // Slots with data go from the highest number down, so that slot 1 of a later deployment finds the data that was in use.
            let hasData =
                !service.spec.leavesDataBehind
                && (others.contains { holdsData($0, draft.snapshot) } || service.spec.isDurableDatabase)
            let ranked = hasData ? others : rank(others, draft.snapshot)
            // The slot of a former single replica stays, because its anonymous volumes would be lost.
            let volumes = service.spec.leavesDataBehind ? [] : draft.snapshot.anonymousVolumes(binding: service)
            let owners = Set(volumes.filter { $0.state == .present }.compactMap(\.volume.owner))
            let isBound = { (slot: Slot) in owners.contains(slot.newest?.slotName ?? "") }
            let keepFirst: [Slot] = ranked.filter(isBound) + ranked.filter { !isBound($0) }
            for slot in canaries + keepFirst.dropFirst(wanted) {
                if wanted > 0, slot.tasks.contains(where: { LeaderYield.canHandOver($0, draft.snapshot) }) { continue }
                for task in slot.tasks { draft.desire(.remove, of: task) }
            }
        }
    }

    /// Whether a slot writes to a volume or folder of its node. A shared folder is no reason to remove a leader.
    private static func holdsData(_ slot: Slot, _ snapshot: Snapshot) -> Bool {
        guard let task = slot.newest, task.spec.hasLocalVolume else { return false }
        guard task.spec.checks?.leader != nil, let id = task.nodeID else { return true }
        return task.localVolumeNames(nodeID: id, snapshot.read(Node.self, id, \.description))
            .contains { !NodeVolume.isFolder($0) || !snapshot.isKnownAsNoData($0) }
    }

    /// Fills the empty slots first, then new ones.
    ///
    /// - Parameter known: the numbers of all slots.
    private static func fill(_ service: Service, empty: [Slot], known: Set<Int>, missing: Int, _ draft: inout Draft) {
        var missing = missing
        let former = FormerVersion(of: service, draft)
        for slot in empty where missing > 0 {
            guard let previous = slot.newest else { continue }
            RestartSupervisor.replace(previous, in: service, like: former.model(after: previous, draft), &draft)
            missing -= 1
        }
        var number = service.spec.replicas == 1 ? draft.snapshot.firstSlot(of: service) : 1
        // New servers get higher numbers than the one that has the data, so scaling down removes them first.
        if service.spec.replicas != 1, service.spec.isBoundByAnonymousVolumes {
            number = draft.snapshot.firstBoundSlot(of: service)
        }
        while missing > 0 {
            if !known.contains(number) {
                let model = former.model(after: nil, draft)
                draft.put(TaskFactory.make(for: service, slot: number, nodeID: nil, after: nil, like: model, &draft))
                missing -= 1
            }
            number += 1
        }
    }

    /// The canaries that a smaller service has too many of. They go before any task of the former version.
    private static func surplusCanaries(_ slots: [Slot], in service: Service, _ draft: Draft) -> ArraySlice<Slot> {
        guard service.needsPromotion, let limit = service.canaryLimit else { return [] }
        return slots.filter { slot in
            (slot.active.last ?? slot.newest).map { !TaskFactory.isDirty($0, in: service, draft.snapshot) } ?? false
        }.dropFirst(limit)
    }

    /// Sorts the slots to keep to the front: the leader, those that are ready, those that are not, then those whose task has ended for good. Among
    /// equals, those that spread the service over most nodes come first, and then the lowest numbers.
    private static func rank(_ slots: [Slot], _ snapshot: Snapshot) -> [Slot] {
        let grade = { (slot: Slot) -> Int in
            let runs = slot.active.filter { $0.status.state == .running && $0.nodeID.map(snapshot.isUp) == true }
            if runs.contains(where: \.hasValidClaim) { return -1 }
            return runs.contains { $0.status.failedReadiness == nil } ? 0 : slot.hasActive ? 1 : 2
        }
        let runsFirst = slots.sorted { (grade($0), $0.key) < (grade($1), $1.key) }
        var placed: [String: Int] = [:]
        let ranked = runsFirst.map { slot -> (slot: Slot, grade: Int, nth: Int) in
            guard let nodeID = slot.active.last?.nodeID else { return (slot, grade(slot), 0) }
            placed[nodeID, default: 0] += 1
            return (slot, grade(slot), placed[nodeID] ?? 0)
        }
        let keepFirst = ranked.sorted { ($0.grade, $0.nth, $0.slot.key) < ($1.grade, $1.nth, $1.slot.key) }
        return keepFirst.map(\.slot)
    }
}
