import Model
import Platform

/// After rules have changed: flows that still follow the former ones.
extension NodeNetwork {
    /// Forgets the UDP flows of a sandbox whose services lost backends. Its half-open connections end by themselves
    /// (`NamespaceSetting.prepareTracking`).
    func forgetFlows(of taskID: String) throws {
        guard let attached = sandboxes[taskID], attached.hasStaleFlows, let rules = attached.rules else { return }
        try sandbox(taskID).namespace.run {
            guard DatagramUse.isPossible() else { return }
            try StaleFlows.forget(withHalfOpen: false, where: rules.isStale)
        }
        sandboxes[taskID]?.hasStaleFlows = false
    }

    /// Forgets flows to published ports that follow former rules: UDP now, half-open connections a little later, because
    /// a backend that is only draining may be about to answer.
    ///
    /// - Parameter transports: those of which there may be any.
    func forgetFlows(of transports: Set<TransportProtocol>, followingNot rules: HostRules) throws {
        if transports.contains(.udp) { try forgetHostFlows(followingNot: rules, withHalfOpen: false) }
        if transports.subtracting([.udp]).isEmpty { return }
        loop.schedule(after: StaleFlows.answerTime) { [weak self] in
            self?.assumeIsolated { network in
                // They may have changed again.
                guard let rules = network.hostRules else { return }
                do { try network.forgetHostFlows(followingNot: rules, withHalfOpen: true) } catch {
                    network.log.warning(
                        "cannot remove half-open connections to published ports", ["reason": "\(error)"])
                }
            }
        }
    }

    private func forgetHostFlows(followingNot rules: HostRules, withHalfOpen: Bool) throws {
        let subnet = rules.gateway.network
        return try configuration.host.run {
            let addresses = Set(try RouteSession().addresses().map(\.prefix.address))
            let routes = PublishedRoutes(rules.ports, on: addresses, backendsIn: subnet)
            try StaleFlows.forget(withHalfOpen: withHalfOpen, where: routes.isStale)
        }
    }

    /// Soon forgets the connections to published ports whose tasks are gone. One look serves all tasks that end meanwhile.
    func forgetConnectionsToEndedTasks() {
        guard !isFlowSweepScheduled, hostRules?.ports.isEmpty == false else { return }
        isFlowSweepScheduled = true
        loop.schedule(after: StaleFlows.closingTime) { [weak self] in
            self?.assumeIsolated { network in
                network.isFlowSweepScheduled = false
                do { try network.sweepConnections() } catch {
                    network.log.warning("cannot remove connections to tasks that have ended", ["reason": "\(error)"])
                }
            }
        }
    }

    private func sweepConnections() throws {
        guard let subnet = hostRules?.gateway.network else { return }
        let local = Set(gatewayAddresses.values)
        try configuration.host.run { try StaleFlows.forgetConnections(into: subnet, besides: local) }
        guard let router, let ingress = network(router.networkID) else { return }
        try sandbox(IngressRules.sandboxID).namespace.run {
            try StaleFlows.forgetConnections(into: ingress.subnet, besides: Set(ingress.endpoints.map(\.address)))
        }
    }

    /// Whether a task has left the ingress network between the applied state and this one.
    func losesIngressTask(by next: NetworkState) -> Bool {
        let (old, new) = (state?.networks.first(where: \.isIngress), next.networks.first(where: \.isIngress))
        guard let old, let new, old.endpoints != new.endpoints else { return false }
        let present = Set(new.endpoints.map(\.address))
        return old.endpoints.contains { !present.contains($0.address) }
    }

    /// Forgets the UDP flows in the ingress router that follow former rules. Half-open connections end by themselves, as
    /// in every sandbox.
    func forgetRouterFlows(followingNot rules: IngressRules) throws {
        guard let router, let gateway = gatewayAddresses[IngressRules.sandboxID] else { return }
        let routes = PublishedRoutes(rules.ports, on: [gateway], backendsIn: router.address.network)
        try sandbox(IngressRules.sandboxID).namespace.run {
            try StaleFlows.forget(withHalfOpen: false, where: routes.isStale)
        }
    }
}
