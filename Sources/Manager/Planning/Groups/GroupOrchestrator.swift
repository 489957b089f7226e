import Model
import Store

/// Keeps a member's tasks with those of its main service: one beside each of them, and none if the main task goes.
///
/// A member that ends alone is restarted alone. Tasks that run before the main one are begun by `InitTasks`.
enum GroupOrchestrator {
    static func plan(_ service: Service, _ member: GroupLabels, _ draft: inout Draft) {
        let main = draft.groups.main(of: service.id).flatMap { draft.snapshot.get(Service.self, $0) }
        let mainTasks = (main.map { draft.snapshot.tasks(ofService: $0.id) } ?? []).filter {
            // Its network namespace is there once it is ready.
            $0.desiredState <= .running && $0.status.state >= .ready && !$0.status.state.isTerminal
        }
        let present = Set(mainTasks.map(\.id))
        let own = draft.snapshot.tasks(ofService: service.id)
        for task in own where task.desiredState <= .running && !present.contains(task.mainTask?.id ?? "") {
            draft.desire(.shutdown, of: task)
        }
        // The next service of that name counts its versions from the beginning, and must not find that they had their run.
        if main == nil, member.isOnce { for task in own { draft.desire(.remove, of: task) } }
        guard member.role == .beside, let main else { return }
        let followed = follow(main, service, &draft)
        markNeeded(service.id, by: main.id, own, &draft)
        let byMain = Dictionary(grouping: own) { $0.mainTask?.id ?? "" }
        let slots = Dictionary(Slot.group(own).map { ($0.key, $0) }) { first, _ in first }
        for mainTask in mainTasks {
            let tasks = byMain[mainTask.id] ?? []
            if tasks.contains(where: { $0.desiredState <= .running }) { continue }
            if let last = tasks.max(by: { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }) {
                if RestartPolicy.wantsReplacement(of: last, in: followed) {
                    RestartSupervisor.replace(last, in: followed, &draft)
                }
                continue
            }
            let previous = Slot.key(of: mainTask).flatMap { slots[$0]?.newest }
            var task = TaskFactory.make(
                for: followed, slot: mainTask.slot, nodeID: mainTask.nodeID, after: previous, &draft)
            task.join(mainTask)
            draft.put(task)
        }
    }

    /// Notes in the main tasks that they need a new member. One that runs already keeps its requests until the member has run beside it.
    /// Otherwise all tasks of the service would lose their requests at once.
    private static func markNeeded(_ memberID: String, by mainID: String, _ own: [ClusterTask], _ draft: inout Draft) {
        let unmarked = draft.tasks(of: mainID) {
            $0.desiredState <= .running && $0.neededMembers?.contains(memberID) != true
        }
        guard !unmarked.isEmpty else { return }
        let accompanied = Set(own.filter(\.isServing).compactMap(\.mainTask?.id))
        for var task in unmarked where task.status.state < .running || accompanied.contains(task.id) {
            let known = task.neededMembers ?? []
            task.neededMembers = draft.groups.beside(mainID).filter { $0 == memberID || known.contains($0) }
            draft.put(task)
        }
    }

    /// Takes a service that has left a group out of what its former main tasks need, so that it is a new member if it comes back.
    static func unmarkIfLeft(_ service: Service, _ draft: inout Draft) {
        guard let former = service.previousSpec?.group, former != service.spec.group else { return }
        for id in draft.tasks(of: service.id, where: { $0.mainTask != nil }).compactMap(\.mainTask?.id) {
            guard var main = draft.snapshot.get(ClusterTask.self, id), main.desiredState <= .running,
                !draft.groups.beside(main.serviceID).contains(service.id)
            else { continue }
            main.neededMembers?.removeAll { $0 == service.id }
            draft.put(main)
        }
    }

    /// Gives the service the mode and the number of replicas that the main service has, for those who look.
    private static func follow(_ main: Service, _ service: Service, _ draft: inout Draft) -> Service {
        guard !main.spec.isJob, service.spec.mode != main.spec.mode else { return service }
        var service = service
        service.spec.mode = main.spec.mode
        draft.put(service)
        return service
    }
}
