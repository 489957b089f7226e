package import Model
import Overlay
import Platform
import RouteLabels
package import Store

/// Tells the tasks of a service on which network and ports proxies reach them. A change of routes replaces no task.
package enum RoutingPlan {
    package static func plan(_ service: Service, _ draft: inout Draft) {
        let routes =
            RouteSet.mayBeIn(service.spec) && service.spec.routingObstacle == nil
            ? RouteSet(of: service.spec, draft.snapshot.proxySettings, foreign: .harmless).routes.filter(\.reachesTasks)
            : []
        let ports = Dictionary(routes.map { ($0.id, $0.port ?? TaskRouting.exposedPort) }) { first, _ in first }
        let outdated = draft.tasks(of: service.id) { task in
            task.desiredState <= .running && !task.status.state.isTerminal && task.routing?.ports ?? [:] != ports
        }
        let checks = AnswerChecks(of: service, routes: routes)
        let checksNewTasks = !outdated.isEmpty && checks.applyToNewTasks(draft.snapshot)
        for var task in outdated {
            if ports.isEmpty {
                task.routing = nil
            } else if task.routing == nil || !TaskFactory.isDirty(task, in: service, draft.snapshot) {
                guard let networkID = task.routing?.networkID ?? network(for: task, &draft) else { continue }
                let isChecked =
                    task.routing.map { $0.checks != nil } ?? (checksNewTasks && task.status.state < .running)
                task.routing = TaskRouting(networkID: networkID, ports: ports)
                task.routing?.checks = isChecked ? checks.requests(to: ports) : nil
            } else {
                continue
            }
            draft.put(task)
        }
        if !routes.isEmpty { checks.plan(&draft) }
    }

    /// The task's first encrypted network, or else its first one. A task without any joins the proxy's, unless it has its addresses already.
    private static func network(for task: ClusterTask, _ draft: inout Draft) -> String? {
        let snapshot = draft.snapshot
        if let main = task.mainTask {
            // A member of a group is reached at the address of its main task.
            return snapshot.get(ClusterTask.self, main.id).flatMap {
                $0.mainTask == nil ? network(for: $0, &draft) : nil
            }
        }
        let own = (task.spec.networks ?? []).map(\.target)
        guard own.isEmpty else {
            let networks = own.compactMap { snapshot.get(Network.self, $0) }
            return (networks.first(where: \.isEncrypted) ?? networks.first)?.id
        }
        return task.status.state == .new ? proxyNetwork(&draft).id : task.proxyAttachment(in: snapshot)?.network.id
    }

    private static func proxyNetwork(_ draft: inout Draft) -> Network {
        let snapshot = draft.snapshot
        if let network = snapshot.all(Network.self, where: { $0.isForProxy == true }).first { return network }
        var network = snapshot.largeNetwork(named: Network.proxyName, id: draft.newID(), at: draft.now)
        network.isForProxy = true
        draft.put(network)
        return network
    }
}

extension ClusterTask {
    /// Its place on the proxy's own network.
    package func proxyAttachment(in snapshot: Snapshot) -> NetworkAttachment? {
        networksAttachments?.first { snapshot.read(Network.self, $0.network.id, \.isForProxy) == true }
    }
}

extension ServiceSpec {
    /// Why proxies cannot reach its tasks; nil if they can.
    package var routingObstacle: String? {
        if isJob { return "a job cannot have routes" }
        if group?.role == .before { return "a service that runs before another one cannot have routes" }
        guard isOnHostNetwork || hasNoNetwork else { return nil }
        return
            "a service on the network '\(isOnHostNetwork ? "host" : "none")' cannot have routes. Leave that network out"
    }

    /// Whether its tasks have to be on the proxy's own network.
    package var needsProxyNetwork: Bool {
        attachedNetworks.isEmpty && labels?.keys.contains(where: RouteLabels.isLabel) == true && group == nil
    }
}
