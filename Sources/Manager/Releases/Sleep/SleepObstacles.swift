import Dispatcher
import Model
import NetworkPolicy
import Planning
import Platform
import Store

/// Finds why a stack cannot sleep: something could use it without a request at a proxy that would wake it. Pure.
struct SleepObstacles {
    private let snapshot: Snapshot
    private let plan: ProxyPlan
    /// The services on each network, by its ID.
    private var users: [String: [Service]] = [:]
    /// The IDs of the services that a `forward-auth` asks.
    private let loginServices: Set<String>
    private lazy var policies = NetworkPolicies(
        snapshot.all(Service.self).map(PolicySource.init), snapshot.policySettings)

    init(_ services: [Service], _ plan: ProxyPlan, _ snapshot: Snapshot) {
        self.snapshot = snapshot
        self.plan = plan
        for service in services {
            for network in service.spec.attachedNetworks { users[network.target, default: []].append(service) }
        }
        loginServices = Set(
            plan.table.routes.values.filter { $0.route.host.isHidden && $0.route.tcpPort == nil }.map(\.serviceID))
    }

    /// The first reason; nil if the stack can sleep.
    mutating func of(_ stack: SleepingStack) -> String? {
        if let reason = stack.services.lazy.compactMap(ownReason).first { return reason }
        for service in stack.services {
            if let reason = callerReason(service, in: stack) { return reason }
        }
        let routes = stack.services.flatMap { plan.services[$0.id]?.routes ?? [] }
        guard routes.contains(where: \.route.reachesTasks) || stack.services.contains(where: \.spec.isJob) else {
            return "it has no route and no job that would wake it"
        }
        return nil
    }

    private func ownReason(_ service: Service) -> String? {
        let name = service.name ?? service.id
        if service.spec.endpointSpec?.ports?.isEmpty == false { return "\(name) publishes a port" }
        if service.spec.isOnHostNetwork { return "\(name) is on the host's network" }
        if service.spec.labels?[Label.csiPlugin.name] != nil { return "\(name) is a CSI plugin" }
        if plan.services[service.id]?.routes.contains(where: { $0.route.tls == .passthrough }) == true {
            return "\(name) has a route for TCP or with TLS passthrough"
        }
        // A request that it refuses would wake the stack.
        return loginServices.contains(service.id) ? "\(name) checks the logins of a route" : nil
    }

    /// The reason names no caller, because it may belong to another team.
    private mutating func callerReason(_ service: Service, in stack: SleepingStack) -> String? {
        let containers = snapshot.taskSet(ofService: ClusterTask.noService).filter { !$0.status.state.isTerminal }
        for id in service.spec.attachedNetworks.map(\.target) {
            guard let network = snapshot.get(Network.self, id) else { continue }
            let others = (users[id] ?? []).filter { $0.spec.stack != stack.name }
            let attached = containers.filter { $0.spec.networks?.contains { $0.target == id } == true }
            let callers = others.map { Party.service(policies[$0.id]) } + attached.map { .container($0.serviceName) }
            guard callers.contains(where: { Self.mayCall(.service(policies[service.id]), from: $0) }) else { continue }
            return "others on the network \(network.name ?? id) may call \(service.name ?? service.id). "
                + "If they do not, give it the label martlet.allow.from=stack,proxy"
        }
        return nil
    }

    private static func mayCall(_ server: Party, from client: Party) -> Bool {
        [(server, PolicyDirection.incoming, client), (client, .outgoing, server)].allSatisfy {
            party, direction, other in
            guard let own = party.service, let restriction = own[direction], restriction.isEnforced else { return true }
            return restriction.rules.contains { own.isMeant(other, by: $0.peer) }
        }
    }
}
