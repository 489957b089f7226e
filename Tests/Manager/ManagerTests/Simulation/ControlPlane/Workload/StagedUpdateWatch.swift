import Model
import Store

@testable import Planning

/// Checks canaries and blue-green updates of replicated services. Global ones make exceptions for nodes that are away.
struct StagedUpdateWatch {
    unowned let simulation: ControlPlaneSimulation

    func check(_ before: Snapshot, _ after: Snapshot) {
        for service in after.all(Service.self)
        where (service.spec.canaries != nil || service.spec.asksForBlueGreen) && !service.spec.isGlobal {
            guard let former = before.get(Service.self, service.id) else { continue }
            if service.spec.isBlueGreen {
                checkRequests(of: service, was: former, before, after)
            } else if service.specVersion == former.specVersion, let canaries = former.openCanaries {
                check(canaries, of: service, was: former, before, after)
            }
        }
    }

    /// No more slots get the new version than there are canaries, until a user promotes it.
    private func check(_ canaries: Int, of service: Service, was former: Service, _ before: Snapshot, _ after: Snapshot)
    {
        func slots(_ snapshot: Snapshot, areNew: Bool) -> Set<Int> {
            let active = snapshot.tasks(ofService: service.id).filter { $0.desiredState <= .running }
            return Set(active.filter { TaskFactory.isDirty($0, in: service, snapshot) != areNew }.compactMap(\.slot))
        }
        // A new service, or one that had no replicas, has no former version to keep.
        guard !slots(before, areNew: false).isEmpty else { return }
        guard service.openCanaries != nil else {
            if former.updateStatus?.awaitsPromotion == true { return simulation.reach(.canariesPromoted) }
            if slots(after, areNew: false).isEmpty { return }
            return simulation.fail("the canaries of \(service.id) count as promoted, and nobody has done that")
        }
        let new = slots(after, areNew: true)
        if new.count > canaries, !new.isSubset(of: slots(before, areNew: true)) {
            simulation.fail("\(new.count) slots of \(service.id) have the new version, with \(canaries) canaries")
        }
    }

    /// One version gets the requests at any time. They move when the new version has started in all slots.
    private func checkRequests(of service: Service, was former: Service, _ before: Snapshot, _ after: Snapshot) {
        let serving = after.tasks(ofService: service.id).filter { $0.isServing && service.serves($0) }
        if let first = serving.first, let other = serving.first(where: { !$0.spec.means(first.spec) }) {
            simulation.fail("\(first.id) and \(other.id) get requests, and are two versions of \(service.id)")
        }
        let left = before.tasks(ofService: service.id).filter { $0.desiredState <= .running && former.serves($0) }
        guard
            left.contains(where: { !service.serves($0) && after.get(ClusterTask.self, $0.id)?.desiredState == .running }
            )
        else { return }
        simulation.reach(.requestsMoved)
        let started = after.tasks(ofService: service.id).filter { $0.status.state >= .running && service.serves($0) }
        let count = Set(started.compactMap(\.slot)).count
        if count < service.spec.replicas ?? 0 {
            simulation.fail("the requests of \(service.id) have moved to a version that has started in \(count) slots")
        }
    }
}
