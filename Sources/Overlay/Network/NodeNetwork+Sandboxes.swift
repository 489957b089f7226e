import Model
import Platform

/// The sandboxes of this node's tasks: their legs and rules, and whether they are still as they were made.
extension NodeNetwork {
    /// Makes connections to a port on a sandbox's 127.0.0.1 wait while nothing listens there. Without `nft_socket` they are refused.
    public func waitForListener(on port: UInt16, in taskID: String) throws {
        guard canMatchSockets(in: taskID) else { return }
        _ = try sandbox(taskID).ensure(SandboxRules.loopbackWait(port: port))
    }

    /// Makes or mends the legs of a sandbox. Returns how much had to change, and whether it is a new one.
    @discardableResult
    func makeLegs(_ taskID: String, _ attached: AttachedSandbox) throws -> (changes: Int, isNew: Bool) {
        if attached.hasGateway, gateway != nil, gatewayAddresses[taskID] == nil {
            guard var allocator = gatewayAllocator else {
                throw OverlayError(.addressUnavailable, "the gateway bridge has no subnet")
            }
            gatewayAddresses[taskID] = try allocator.allocate(at: .now)
            gatewayAllocator = allocator
        }
        let (legs, gatewayLeg) = places(of: taskID, attached)
        let outcome = try sandbox(taskID).reconcile(legs, gateway: gatewayLeg, segment: segment)
        for leg in legs {
            segments[leg.networkID]?.ports[NodeNetworkConfiguration.overlayPort(taskID)] = leg.address.address
            if segments[leg.networkID]?.remotes.removeValue(forKey: leg.address.address) != nil {
                mixedSegments.insert(leg.networkID)
            }
        }
        return outcome
    }

    private func places(
        of taskID: String, _ attached: AttachedSandbox
    ) -> (legs: [Sandbox.Leg], gateway: Sandbox.GatewayLeg?) {
        let legs = attached.legs.map {
            Sandbox.Leg(
                networkID: $0.networkID, address: $0.address, ipv6: $0.ipv6, mtu: segments[$0.networkID]?.mtu)
        }
        guard attached.hasGateway, let gateway, let address = gatewayAddresses[taskID] else { return (legs, nil) }
        let leg = Sandbox.GatewayLeg(
            bridge: configuration.gatewayBridge,
            address: IPv4Prefix(address: address, length: gateway.address.length), gateway: gateway.address.address,
            mtu: gateway.mtu,
            subnets: !sandbox(taskID).isShared && legs.contains { $0.ipv6 != nil } ? gateway.subnets : nil)
        return (legs, leg)
    }

    /// Whether a sandbox is as this process made it. One that cannot be looked at is not.
    ///
    /// - Parameters:
    ///   - ports: what `gatewayPorts` says.
    ///   - overlayPorts: the ports of the segments that were just repaired, by network.
    func isIntact(_ taskID: String, _ ports: Set<String>, _ overlayPorts: [String: Set<String>]) -> Bool {
        guard let attached = sandboxes[taskID], let seal = attached.seal else { return false }
        let port = NodeNetworkConfiguration.overlayPort(taskID)
        guard attached.legs.allSatisfy({ overlayPorts[$0.networkID]?.contains(port) == true }) else { return false }
        let (legs, gatewayLeg) = places(of: taskID, attached)
        if attached.hasGateway {
            guard gatewayLeg != nil, ports.contains(NodeNetworkConfiguration.gatewayPort(taskID)) else { return false }
        }
        let others = [attached.resolver, attached.clientAddresses?.filterTable].compactMap(\.self)
        let seals = [seal] + others.map(PacketFilter.Seal.init)
        return (try? sandbox(taskID).isIntact(legs, gateway: gatewayLeg, seals)) ?? false
    }

    /// The names of the gateway bridge's ports that are up.
    func gatewayPorts() throws -> Set<String> {
        let name = configuration.gatewayBridge
        return try configuration.host.run {
            let links = try RouteSession().links()
            let bridge = links.first { $0.name == name }
            return Set(links.filter { $0.isUp && $0.master != nil && $0.master == bridge?.index }.map(\.name))
        }
    }

    /// Makes a sandbox's rules those of the applied state. Returns whether they had to change.
    @discardableResult
    func updateRules(of taskID: String, isRepair: Bool) throws -> Bool {
        guard let state, var attached = sandboxes[taskID] else { return false }
        let networks = Set(attached.legs.map(\.networkID))
        var rules = self.rules(of: networks, in: state)
        // A task that is being stopped has left the state, and others may still lead connections to it.
        rules.ingress = Self.ingress(of: taskID, on: networks, in: state) ?? attached.rules?.ingress
        rules.hostnameFallback =
            hostnameFallback(of: taskID, attached, rules, in: state) ?? attached.rules?.hostnameFallback
        rules.waitsForListener = attached.serviceID.map(waits.waitsForListener) == true && canMatchSockets(in: taskID)
        var table: FilterTable { rules.turned(by: StableHash.value(of: taskID.utf8)).filterTable }
        var changed = false
        if attached.rules != rules {
            // Only those who had a backend that is gone, or may have had one, have flows to forget.
            let lost = attached.rules.map { $0.hasLostBackends(in: rules) } ?? !attached.isNew
            let next = table
            let seal = PacketFilter.Seal(next)
            changed = try Phase.rules.measure {
                try sandbox(taskID).ensure(
                    next, sealed: seal, isKnown: attached.rules != nil || attached.isNew, isFirst: attached.rules == nil
                )
            }
            (attached.rules, attached.seal) = (rules, seal)
            if changed && lost { attached.hasStaleFlows = true }
            sandboxes[taskID] = attached
        } else if isRepair {
            changed = try sandbox(taskID).ensure(table)
        }
        if isRepair, let resolver = attached.resolver {
            let mended = try sandbox(taskID).ensure(resolver)
            changed = changed || mended
        }
        return try updateClientAddresses(of: taskID, in: state, isRepair: isRepair) || changed
    }

    /// The host name of a task stands for its address on its first network.
    private func hostnameFallback(
        of taskID: String, _ attached: AttachedSandbox, _ rules: SandboxRules, in state: NetworkState
    ) -> SandboxRules.HostnameFallback? {
        let addresses = attached.legs.map(\.address.address)
        guard let target = addresses.first,
            rules.ingress != nil || state.publishedPorts.contains(where: { $0.hostTaskID == taskID })
        else { return nil }
        guard canMatchSockets(in: taskID) else { return nil }
        let onIngress = addresses.dropFirst().first { rules.ingress?.subnet.contains($0) == true }
        return .init(entries: [gatewayAddresses[taskID], onIngress].compactMap(\.self), target: target)
    }

    private func canMatchSockets(in taskID: String) -> Bool {
        if matchesSockets == nil {
            matchesSockets = try? sandbox(taskID).supports(SandboxRules.HostnameFallback.probe)
        }
        return matchesSockets == true
    }

    /// The services that a sandbox on these networks may reach by their virtual addresses. Tasks of this node's site are preferred.
    private func rules(of networks: Set<String>, in state: NetworkState) -> SandboxRules {
        var services: [IPv4Address: [IPv4Address]] = [:]
        var waiting: [IPv4Address] = []
        for network in state.networks where networks.contains(network.id) {
            let ready = Dictionary(grouping: network.endpoints.filter(\.isReady), by: \.serviceID)
            for service in network.services {
                guard let address = service.address else { continue }
                services[address] = preferred(ready[service.id] ?? [], on: network).map(\.address).sorted()
                if ready[service.id] == nil, waits.waitsForTask(of: service.id) { waiting.append(address) }
            }
        }
        var rules = SandboxRules(services: services, waiting: waiting.sorted())
        // The ingress router opens the connections on its network.
        rules.lost = state.networks.filter { networks.contains($0.id) && !$0.isIngress }.flatMap { lostAddresses[$0] }
        if let network = state.networks.first(where: { $0.isForProxy == true && networks.contains($0.id) }) {
            let proxies = network.nodePeers.map(\.address) + [network.nodeAddress].compactMap(\.self)
            rules.proxies = .init(subnet: network.subnet, addresses: proxies.sorted())
        }
        return rules
    }

    /// The published ports of the task's service; nil where the task is not on the ingress network, or not in the state.
    private static func ingress(of taskID: String, on networks: Set<String>, in state: NetworkState) -> SandboxRules
        .Ingress?
    {
        guard let ingress = state.networks.first(where: { $0.isIngress && networks.contains($0.id) }),
            let endpoint = ingress.endpoints.first(where: { $0.taskID == taskID })
        else { return nil }
        let ports = state.publishedPorts.filter { $0.serviceID == endpoint.serviceID && $0.hostTaskID == nil }
            .map { SandboxRules.Ingress.Port(transport: $0.transport, number: $0.targetPort) }
        return .init(subnet: ingress.subnet, ports: Set(ports).sorted())
    }
}
