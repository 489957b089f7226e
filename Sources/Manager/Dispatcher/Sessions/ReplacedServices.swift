import Model
import Planning
import Store

/// The services whose only task is being replaced, in one snapshot: none is ready, and a successor is on its way.
/// Services that wait for a leader count too. Pure.
struct ReplacedServices: Sendable {
    private(set) var ids: Set<String> = []
    /// The services with an endpoint that is not ready, by network ID.
    private var unready: [String: Set<String>]

    /// - Parameters:
    ///   - publishing: the services with published ports. One with ports in host mode may be on no network.
    ///   - former: as of the snapshot that `endpoints` followed.
    init(_ snapshot: Snapshot, endpoints: NetworkEndpoints, publishing: [Service], after former: ReplacedServices?) {
        unready = former?.unready ?? [:]
        for networkID in endpoints.changed {
            let services = Set(endpoints[networkID].lazy.filter { !$0.isReady }.map(\.serviceID))
            unready[networkID] = services.isEmpty ? nil : services
        }
        var candidates = Set(unready.values.joined())
        // A successor has no node while its volume is moved.
        candidates.formUnion(snapshot.servicesWithPendingTasks)
        for service in publishing where service.endpoint.ports?.contains(where: { $0.publishMode == .host }) == true {
            candidates.insert(service.id)
        }
        ids = candidates.filter { Self.isReplaced($0, snapshot, endpoints) }
    }

    private static func isReplaced(_ serviceID: String, _ snapshot: Snapshot, _ endpoints: NetworkEndpoints) -> Bool {
        let hasLeaderCheck = snapshot.read(Service.self, serviceID, \.spec.hasLeaderCheck) == true
        let hasOneBackend = snapshot.read(Service.self, serviceID) {
            (hasLeaderCheck || $0.spec.replicas ?? 1 == 1) && !$0.spec.isJob && !$0.isHeldBySleep
        }
        guard hasOneBackend == true else { return false }
        let tasks = snapshot.taskSet(ofService: serviceID)
        let isServed = tasks.contains { task in
            guard let networkID = task.networksAttachments?.first?.network.id else { return task.isServing }
            return endpoints.endpoint(of: task.id, on: networkID)?.isReady == true
        }
        if hasLeaderCheck { return !isServed && tasks.contains(where: \.mayBecomeLeader) }
        return !isServed && tasks.contains(where: \.isOnItsWay)
            && tasks.contains { $0.replaces != nil || $0.movesFrom != nil || $0.desiredState > .running }
    }
}

extension ClusterTask {
    /// Whether requests and connections to a service without a leader may wait for it.
    var mayBecomeLeader: Bool { runsAsDesired || isOnItsWay }

    /// Whether requests and connections may wait for it. They do while its volume is moved or restored, and if it has left its data
    /// behind, but not if it follows a crash or finds no node.
    var isOnItsWay: Bool {
        desiredState <= .running && !status.state.isTerminal && notBefore == nil
            && (status.error == nil || status.reason == .awaitsVolume || status.reason == .leftData)
            && (status.state < .running || neededMembers != nil || mainTask != nil)
    }
}
