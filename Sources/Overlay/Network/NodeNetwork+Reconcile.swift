import Glibc
import Model
import Platform

/// Dump, compare, apply: the same at start, at every change and from time to time.
extension NodeNetwork {
    /// Makes the gateway bridge and finds out what an earlier process left on it.
    func open() throws {
        guard gateway == nil else { return }
        try Files.createDirectories(configuration.namespaceDirectory)
        _ = try ensureGateway()
        do { try findSandboxes() } catch {
            // The next call looks again: it would give their addresses to others.
            gateway = nil
            throw error
        }
    }

    private func findSandboxes() throws {
        try configuration.host.run {
            for family in ["ipv4", "ipv6"] {
                NamespaceSetting.raiseNeighbourLimits(in: "/proc/sys/net/\(family)/neigh/default")
            }
        }
        for taskID in try configuration.pinned().tasks + NodeNetworkConfiguration.ownSandboxes {
            let sandbox = sandbox(taskID)
            guard sandbox.namespace.exists else {
                // A file without its namespace: the machine was started anew, or a process was killed in between.
                try sandbox.namespace.remove()
                continue
            }
            guard let address = try sandbox.gatewayAddress() else { continue }
            gatewayAddresses[taskID] = address
            try? gatewayAllocator?.reserve(address)
        }
    }

    private func ensureGateway() throws -> Int {
        let (configuration, dataPathAddress) = (configuration, dataPathAddress)
        let others = (state?.networks.map(\.subnet) ?? []) + peers().map { IPv4Prefix(address: $0, length: 32) }
        let (bridge, changes) = try configuration.host.run {
            try GatewayBridge.ensure(
                configuration.gatewayBridge, pool: configuration.gatewayPool, avoiding: others,
                nameServers: configuration.nameServers(), underlay: dataPathAddress)
        }
        if gateway?.address != bridge.address {
            gatewayAllocator = AddressAllocator(subnet: bridge.address.network, gateway: bridge.address.address)
        }
        gateway = bridge
        return changes
    }

    func reconcile(_ state: NetworkState, isRepair: Bool) throws -> NetworkReport {
        let start = ContinuousClock.now
        try open()
        var report = NetworkReport()
        if isRepair {
            report.repaired += try ensureGateway()
            report.removed += try removeStrayPorts()
        }
        if isRepair || hostNetwork == nil { try observeHost() }
        report.repaired += try reconcileUnderlay(state, isRepair: isRepair)
        try removeRouter(unlessIn: state)
        report.add(try removeOrphans(state))
        do { report.add(try reconcileEncryption(state, isRepair: isRepair)) } catch {
            // Each encrypted network says it as well.
            if !state.networks.contains(where: \.isEncrypted) { report.problems.append("encryption: \(error)") }
        }
        do { try reconcileProbes(state, isRepair: isRepair) } catch { report.problems.append("probes: \(error)") }
        for network in state.networks {
            do {
                guard NodeNetworkConfiguration.isSafeName(network.id) else {
                    throw OverlayError(.invalidAttachment, "network id \"\(network.id)\" cannot be used as a file name")
                }
                // The rules for a new task come before the way to it.
                report.repaired += try enforcePolicies(on: network, isRepair: isRepair)
                report.add(try reconcile(network, isRepair: isRepair))
            } catch {
                report.problems.append("network \(network.name): \(error)")
            }
        }
        let ports = isRepair ? try gatewayPorts() : []
        var overlayPorts: [String: Set<String>] = [:]
        if isRepair {
            for network in state.networks { overlayPorts[network.id] = try? segment(network.id).portNames() }
        }
        for taskID in sandboxes.keys.sorted() {
            do {
                let isDamaged = isRepair && !isIntact(taskID, ports, overlayPorts)
                if isDamaged, let sandbox = sandboxes[taskID] {
                    report.repaired += try makeLegs(taskID, sandbox).changes
                }
                if try updateRules(of: taskID, isRepair: isDamaged) {
                    if isRepair { report.repaired += 1 } else { report.created += 1 }
                }
            } catch {
                report.problems.append("sandbox of task \(taskID): \(error)")
            }
        }
        do { report.add(try reconcileProxy(state, isRepair: isRepair)) } catch {
            report.problems.append("the proxy's sandbox: \(error)")
        }
        // The router comes right before the host's rules, because `removeHostLeg` holds new connections until they are replaced.
        do {
            report.add(try reconcileRouter(state, isRepair: isRepair))
            report.add(try reconcileClientAddresses(state, isRepair: isRepair))
        } catch {
            report.problems.append("ingress router: \(error)")
        }
        report.add(try reconcileHost(isRepair: isRepair))
        try finishHostLegRemoval(state)
        // Last, because it takes longest: no rule may wait for it.
        for taskID in sandboxes.keys.sorted() {
            do { try forgetFlows(of: taskID) } catch {
                report.problems.append("flows of task \(taskID): \(error)")
            }
        }
        if report.problems != problems {
            problems = report.problems
            for problem in problems { log.warning("cannot set up the network completely", ["reason": problem]) }
        }
        metrics.record(report, took: start.duration(to: .now))
        return report
    }

    /// Removes the segments that the state does not name, unless a sandbox still has a leg there.
    @discardableResult
    func removeOrphans(_ state: NetworkState) throws -> NetworkReport {
        var report = NetworkReport()
        let wanted = Set(state.networks.map(\.id))
        let pinned = try configuration.pinned()
        let ports = Set(pinned.tasks.map(NodeNetworkConfiguration.overlayPort))
        for networkID in pinned.networks where !wanted.contains(networkID) {
            let segment = segment(networkID)
            guard try segment.portNames().isDisjoint(with: ports) else { continue }
            enforcer.forget(networkID, at: loop.time.wall)
            policyProblems[networkID] = nil
            try segment.remove()
            segments[networkID] = nil
            report.removed += 1
        }
        return report
    }

    private func reconcile(_ network: OverlayNetwork, isRepair: Bool) throws -> NetworkReport {
        if network.isEncrypted, let encryptionProblem {
            throw OverlayError(.encryptionUnavailable, encryptionProblem)
        }
        if network.ipv6Subnet != nil { try NamespaceSetting.checkIPv6() }
        let desire = desire(for: network)
        // Only who is ready has changed, which concerns the sandboxes' rules.
        if desire == segments[network.id] && !isRepair { return NetworkReport() }
        if !isRepair, let known = segments[network.id], !mixedSegments.contains(network.id),
            let report = try segment(network.id).update(desire, from: known)
        {
            segments[network.id] = desire
            return report
        }
        // What the tunnel of an encrypted network sends has no other way than WireGuard's interface.
        let tunnelled = Segment(
            namespace: configuration.networkNamespace(network.id),
            host: network.isEncrypted ? Place(namespace: configuration.wireGuard.namespace) : configuration.host)
        let report = try tunnelled.reconcile(desire, known: segments[network.id])
        mixedSegments.remove(network.id)
        let oldMTU = segments[network.id]?.mtu
        segments[network.id] = desire
        // The legs of the router and the proxy have to follow.
        if oldMTU != desire.mtu {
            if network.isIngress { router = nil } else if network.nodeAddress != nil { proxyLegs = nil }
        }
        if let oldMTU, oldMTU != desire.mtu {
            for (taskID, sandbox) in sandboxes.sorted(by: { $0.key < $1.key })
            where sandbox.legs.contains(where: { $0.networkID == network.id }) {
                try makeLegs(taskID, sandbox)
            }
        }
        return report
    }

    /// The addresses of this node's sandboxes on a network, by the names of their ports.
    func tenants(of network: OverlayNetwork) -> [String: IPv4Address] {
        var ports: [String: IPv4Address] = [:]
        for (taskID, sandbox) in sandboxes {
            for leg in sandbox.legs where leg.networkID == network.id {
                ports[NodeNetworkConfiguration.overlayPort(taskID)] = leg.address.address
            }
        }
        let own = network.isIngress ? IngressRules.sandboxID : Self.proxyID
        ports[NodeNetworkConfiguration.overlayPort(own)] = network.nodeAddress
        return ports
    }

    private func desire(for network: OverlayNetwork) -> Segment.Desire {
        var remotes: [IPv4Address: IPv4Address] = [:]
        // Inside the tunnels of encrypted networks, nodes have their announced addresses.
        let route = network.isEncrypted ? SitePaths() : paths
        for peer in network.nodePeers where peer.nodeID != configuration.nodeID {
            remotes[peer.address] = route.address(for: peer.tunnelAddress)
        }
        for endpoint in network.endpoints where endpoint.nodeID != configuration.nodeID {
            remotes[endpoint.address] = route.address(for: endpoint.tunnelAddress)
        }
        let ports = tenants(of: network)
        // These addresses are here now, even if the state still has a task that had one before.
        for address in ports.values { remotes[address] = nil }
        return Segment.Desire(
            tunnel: VXLANParameters(
                vni: network.deviceVNI, local: source(isEncrypted: network.isEncrypted),
                port: configuration.dataPathPort),
            gateway: IPv4Prefix(address: network.gateway, length: network.subnet.length), subnets: network.subnets,
            mtu: mtu(of: network), remotes: remotes, ports: ports)
    }

    /// The MTU of a network's interfaces on this node.
    func mtu(of network: OverlayNetwork) -> UInt32 {
        let usual = underlay.mtu - (network.isEncrypted ? Underlay.encryptionOverhead : 0)
        let smallest = network.ipv6Subnet == nil ? Underlay.smallestMTU : Underlay.smallestIPv6MTU
        return min(max(network.mtu ?? usual, smallest), Underlay.largestMTU)
    }

    // MARK: The host

    /// Published ports, egress and what protects them.
    @discardableResult
    func reconcileHost(isRepair: Bool) throws -> NetworkReport {
        guard let state, let gateway else { return NetworkReport() }
        var report = NetworkReport()
        do { report.repaired += try enforceHostPolicies(state, gateway, isRepair: isRepair) } catch {
            // No port is opened, and no task starts, without its rules.
            describeHost(takenPorts: [], problems: policyProblems.values.sorted())
            throw error
        }
        let keys = Set(state.publishedPorts.map { PortReservations.Key(transport: $0.transport, port: $0.port) })
        var taken = try reservations.reserve(keys, in: configuration.host)
        let ofClients = PortReservations.ofClients(among: taken, in: configuration.host)
        for key in ofClients { taken[key] = nil }
        for (key, error) in taken.sorted(by: { $0.key < $1.key }) {
            report.problems.append(
                "port \(key.port)/\(key.transport.rawValue) cannot be published on this node: \(error.reason)")
        }
        let ingress = state.networks.first(where: \.isIngress)
        let routing = ingressRules(state.publishedPorts, ingress)
        let rules = HostRules(
            table: configuration.hostTable, gatewayBridge: configuration.gatewayBridge, gateway: gateway.address,
            overlays: state.networks.map(\.subnet.network).sorted(), dataPathPort: configuration.dataPathPort,
            tracksDataPath: hasInputFirewall,
            ports: ports(state.publishedPorts, ingress: ingress).filter { port in
                let key = PortReservations.Key(transport: port.transport, port: port.port)
                // Where nobody serves a port, all packets to it are refused: the answers to a client as well.
                if ofClients.contains(key) { return !port.backends.isEmpty && port.addresses == nil }
                return taken[key] == nil
            }, ipv6Subnet: hasIPv6Tasks(state) ? gateway.subnets.ipv6 : nil,
            routed: gatewayAddresses[IngressRules.sandboxID].map { RoutedPorts(state.publishedPorts, router: $0) })
        // As long as the host may send a port's connections to the router, the router has to know where they go.
        report.add(try ensure(routing?.keeping(ingressRules), isRepair: isRepair))
        report.add(try ensure(rules, isRepair: isRepair))
        report.add(try ensure(routing, isRepair: false))
        let served = rules.ports.filter { !$0.backends.isEmpty || $0.isWaiting }
        relay.serve(
            served.filter { $0.addresses == nil || $0.isOpen(on: .loopback) }.map {
                RelayedPort(transport: $0.transport, number: $0.port, isLocal: $0.addresses != nil)
            },
            isRepair: isRepair, on: loop)
        let others = conflicts(in: state) + firewallProblems + policyProblems.values.sorted()
        report.problems += others
        describeHost(takenPorts: taken.keys.sorted(), problems: others + encryptionProblems(in: state))
        return report
    }

    private func hasIPv6Tasks(_ state: NetworkState) -> Bool {
        Self.hasIPv6 && state.networks.contains { $0.ipv6Subnet != nil }
    }

    private func ensure(_ rules: HostRules, isRepair: Bool) throws -> NetworkReport {
        var report = NetworkReport()
        let known = hostRules
        if known == rules && !isRepair { return report }
        if known == nil { try configuration.openEntrances() }
        let table = rules.filterTable
        let changed = try configuration.host.run(timed: .rules) { try PacketFilter().ensure(table) }
        let isOtherIPv6 = known?.ipv6Subnet != rules.ipv6Subnet
        if let ipv6 = rules.ipv6Table, isRepair || isOtherIPv6 {
            try configuration.host.run { [gateway] in
                _ = try PacketFilter().ensure(ipv6)
                try gateway?.enableIPv6(rules.gatewayBridge)
            }
        }
        hostRules = rules
        // Of rules that somebody else changed, or an earlier process made, nothing is known.
        let stale = known.map { $0 == rules ? .all : HostRules.Port.stale(after: $0.ports, now: rules.ports) } ?? .all
        if changed { try forgetFlows(of: stale, followingNot: rules) }
        if changed { if isRepair && known == rules { report.repaired += 1 } else { report.created += 1 } }
        if isRepair || known == nil || isOtherIPv6 {
            // The next repair tries again: another program may change its firewall at this very moment.
            do {
                let chains = try passForeignFirewalls(rules)
                if known == nil { report.created += chains } else { report.repaired += chains }
            } catch {
                firewallProblems = ["cannot check the other firewalls of this host: \(error)"]
            }
        }
        return report
    }

    /// Each port once: while a task in host mode replaces another, both name it, and the one that has a backend has it.
    private func ports(_ published: [PublishedPort], ingress: OverlayNetwork?) -> [HostRules.Port] {
        var places: [PortReservations.Key: Int] = [:]
        var ports: [HostRules.Port] = []
        for published in published {
            var port = port(for: published, ingress: ingress)
            port.addresses = published.isLocal == true ? [PortAddresses.loopback] : published.addresses
            port.isWaiting =
                port.backends.isEmpty && port.transport == .tcp && waits.waitsForTask(of: published.serviceID)
            let key = PortReservations.Key(transport: port.transport, port: port.port)
            if let place = places[key] {
                if ports[place].backends.isEmpty { ports[place] = port }
            } else {
                places[key] = ports.count
                ports.append(port)
            }
        }
        return ports
    }

    /// Where a published port leads: to ready tasks on this node, else to the ingress router, which knows those elsewhere.
    /// The router also gets the connections that are spread over the tasks of several nodes.
    private func port(for published: PublishedPort, ingress: OverlayNetwork?) -> HostRules.Port {
        var backends: [IPv4Address] = []
        if let taskID = published.hostTaskID {
            backends = gatewayAddresses[taskID].map { [$0] } ?? []
        } else if let ingress {
            let ready = ingress.endpoints.filter { $0.serviceID == published.serviceID && $0.isReady }
            backends = ready.filter { $0.nodeID == configuration.nodeID }.compactMap { gatewayAddresses[$0.taskID] }
            if backends.isEmpty || published.isSpread == true, router != nil,
                let address = gatewayAddresses[IngressRules.sandboxID],
                ready.contains(where: { $0.nodeID != configuration.nodeID })
            {
                return HostRules.Port(
                    transport: published.transport, port: published.port, targetPort: published.port,
                    backends: [address])
            }
        }
        return HostRules.Port(
            transport: published.transport, port: published.port, targetPort: published.targetPort,
            backends: backends.sorted())
    }
}
