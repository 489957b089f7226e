import Glibc
import Model
import Platform

/// The ingress router: how a published port without a task on this node leads to tasks on others.
extension NodeNetwork {
    /// Makes the router while this node takes part in the ingress network.
    func reconcileRouter(_ state: NetworkState, isRepair: Bool) throws -> NetworkReport {
        var report = NetworkReport()
        guard let ingress = state.networks.first(where: \.isIngress), let address = ingress.nodeAddress else {
            return report
        }
        let leg = AttachedSandbox.Attachment(
            networkID: ingress.id, address: IPv4Prefix(address: address, length: ingress.subnet.length))
        let isKnown = router == leg
        if isKnown && !isRepair { return report }
        if router == nil { try removeHostLeg(on: ingress) }
        var changes = try makeLegs(IngressRules.sandboxID, AttachedSandbox(legs: [leg], hasGateway: true)).changes
        changes += try sandbox(IngressRules.sandboxID).namespace.run { () throws -> Int in
            if try NamespaceSetting.has("ipv4/ip_forward", "1") { return 0 }
            try NamespaceSetting.set("ipv4/ip_forward", "1")
            return 1
        }
        router = leg
        if isKnown { report.repaired += changes } else { report.created += changes }
        return report
    }

    /// Removes the router of a node that has no part in the ingress network any more.
    func removeRouter(unlessIn state: NetworkState) throws {
        guard !state.networks.contains(where: { $0.isIngress && $0.nodeAddress != nil }) else { return }
        let namespace = sandbox(IngressRules.sandboxID).namespace
        guard Files.exists(namespace.path) else { return }
        try namespace.remove()
        (router, ingressRules) = (nil, nil)
        if let address = gatewayAddresses.removeValue(forKey: IngressRules.sandboxID) {
            gatewayAllocator?.release(address, at: .now)
        }
    }

    /// What the router should do: nil if there is none. While a port leads only to tasks on this node, its entry stays as it is:
    /// nothing new comes to the router.
    func ingressRules(_ published: [PublishedPort], _ ingress: OverlayNetwork?) -> IngressRules? {
        guard let router, let ingress else { return nil }
        let ports = published.compactMap { port -> HostRules.Port? in
            guard port.hostTaskID == nil else { return nil }
            let ready = ingress.endpoints.filter { $0.serviceID == port.serviceID && $0.isReady }
            let local = ready.filter { $0.nodeID == configuration.nodeID && gatewayAddresses[$0.taskID] != nil }
            // What an earlier process made is not known.
            if let ingressRules, !local.isEmpty, port.isSpread != true {
                return ingressRules.ports.first { $0.transport == port.transport && $0.port == port.port }
            }
            let others = ready.filter { $0.nodeID != configuration.nodeID }
            let backends = preferred(port.isSpread == true ? local + others : others, on: ingress).map(\.address)
                .sorted()
            guard !backends.isEmpty else { return nil }
            return .init(transport: port.transport, port: port.port, targetPort: port.targetPort, backends: backends)
        }
        // Connections to a previous leader are refused from their next packet on.
        let deposed = ingress.endpoints.filter { $0.role == .follower || $0.role == .candidate }.map(\.address)
        return IngressRules(address: router.address.address, ports: ports, lost: lostAddresses[ingress] + deposed)
    }

    /// Makes the router's rules be these; nil if there is no router.
    func ensure(_ rules: IngressRules?, isRepair: Bool) throws -> NetworkReport {
        var report = NetworkReport()
        guard let rules, rules != ingressRules || isRepair else { return report }
        let isKnown = ingressRules != nil && rules != ingressRules
        // Half-open connections end by themselves, as in every sandbox.
        let stale = isKnown ? HostRules.Port.stale(after: ingressRules?.ports ?? [], now: rules.ports) : .all
        let changed = try sandbox(IngressRules.sandboxID).ensure(rules.filterTable, isKnown: isKnown, isFirst: !isKnown)
        if changed {
            if stale.contains(.udp) { try forgetRouterFlows(followingNot: rules) }
            if rules == ingressRules { report.repaired += 1 } else { report.created += 1 }
        }
        ingressRules = rules
        return report
    }
}
