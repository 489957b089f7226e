import DataPlanning
import Model
package import Planning
package import Platform
package import Store

/// One leader's planners, run in order over one draft: which tasks should exist, what they are given, where they run.
///
/// Pure but for what it remembers of addresses that rest, nodes that come and tasks that stop: no clock, no I/O, no randomness of its own.
package struct Reconciler {
    private var allocator = Allocator()
    private var settling = Settling()
    private var loads = LoadBook()
    private var stops = StopTimes()

    package init() {}

    /// The writes that bring the services in scope nearer to what they should be.
    ///
    /// - Parameters:
    ///   - triesAll: whether waiting tasks of all services are tried again, because something may have become free. Else those of
    ///     other services are left alone: what did not fit before does not fit now.
    ///   - folders: whether nodes are asked for their directories.
    package mutating func plan(
        _ snapshot: Snapshot, _ scope: Scope, triesAll: Bool = true, folders: FolderSurvey.Mode = .asking,
        now: Timestamp, monotonic: Duration,
        identifiers: any IdentifierSource
    ) -> Draft {
        var draft = Draft(snapshot, now: now, monotonic: monotonic, identifiers: identifiers)
        draft.folders = folders
        swap(&stops, &draft.stops)
        defer { swap(&stops, &draft.stops) }
        if scope.isWide || scope.hasVolumeChanges { RecoveryPlanner.plan(&draft) }
        OperationPlanner.plan(&draft)
        DumpPlanner.plan(&draft)
        if scope.isWide || scope.hasVolumeChanges { StandbyPlanner.plan(&draft) }
        ClaimPlanner.prune(&draft)
        // A task that stops for its volume gets its successor in the same round. Otherwise routes would answer 503 in between.
        var planned = scope
        planned.add(.services(draft.stoppedServices))
        let serviceIDs = draft.groups.completing(planned.serviceIDs(snapshot))
        allocator.planNetworks(&draft)
        allocator.takeStock(of: serviceIDs, draft)
        allocator.planNodes(&draft)
        var ports = PublishedPorts(draft.snapshot.services(with: .ports))
        for id in serviceIDs {
            ServiceGroups.rememberMain(of: id, &draft)
            VolumeBinder.plan(id, &draft)
            HostnamePlanner.plan(id, &draft)
            allocator.plan(id, ports: &ports, &draft)
            ServicePlanner.plan(id, &draft)
        }
        Rebalancer.plan(&draft)
        SlotLists.plan(&draft)
        planRoutes(of: Set(serviceIDs).union(draft.snapshot.newTasks.map(\.serviceID)), &draft)
        let waiting = triesAll || scope.isWide ? nil : serviceIDs
        allocator.planTasks(&draft, of: waiting)
        if scope.isAll { draft.stops.forgetEnded(in: snapshot) }
        // Changes of nodes may be looked at later than services that the first nodes have reported on.
        if scope.isAll ? !settling.isOver(at: monotonic) : settling.isOpen(at: monotonic) {
            settling.look(at: draft.snapshot.all(Node.self), now: monotonic)
        }
        let placing = draft.snapshot.servicesWithPendingTasks.map {
            ($0, draft.snapshot.pendingTasks(ofService: $0).stamp)
        }
        SchedulingPass.plan(
            &draft, &loads, of: waiting, changed: scope.isWide ? nil : serviceIDs, hold: settling.wait(at: monotonic))
        for (id, stamp) in placing where draft.snapshot.pendingTasks(ofService: id).stamp != stamp {
            VolumeBinder.plan(id, &draft)
        }
        ClaimPlanner.release(&draft)
        FolderSurvey.prune(&draft)
        if scope.isWide || scope.hasVolumeChanges || serviceIDs.contains(where: { !snapshot.has(Service.self, $0) }) {
            HostnamePlanner.prune(&draft)
        }
        draft.finish()
        return draft
    }

    private mutating func planRoutes(of serviceIDs: Set<String>, _ draft: inout Draft) {
        let (routed, networks) = (draft.snapshot.routedNetworks, draft.snapshot.count(Network.self))
        for id in serviceIDs.sorted() {
            if let service = draft.snapshot.get(Service.self, id) { RoutingPlan.plan(service, &draft) }
        }
        if draft.snapshot.count(Network.self) != networks { allocator.planNetworks(&draft) }
        if draft.snapshot.routedNetworks != routed { allocator.planNodes(&draft) }
    }
}
