import Glibc
import Model
public import Platform

/// The bridges of a node's own networks, the sandboxes of the containers on them, and their published ports.
///
/// All kernel work is done on one thread of its own, one call after the other. Nothing is remembered on disk but the names of
/// what was made: a process that starts anew is told again, compares and goes on.
public actor BridgeNetworks {
    public nonisolated let configuration: BridgeConfiguration
    private nonisolated let loop: EventLoop
    let log = Logger("bridges")

    /// By id.
    private var networks: [String: BridgeNetwork] = [:]
    /// By id of their containers.
    var sandboxes: [String: AttachedSandbox] = [:]
    var reservations = PortReservations()
    private var relay: PortRelay
    /// The rules that the kernel has.
    var rules: BridgeRules?
    /// Whether the kernel still has those of an earlier process, which lead to containers that are not connected anew yet.
    private var keepsFormerRules = false
    private var isRepairScheduled = false
    private var tableWatch: TableWatch?
    /// Problems of the last repair: logged once, not every time.
    public private(set) var problems: [String] = []
    /// Where the search for a free port begins.
    var nextPort = BridgeNetworks.clientPorts.lowerBound

    struct AttachedSandbox {
        var namespace: NetworkNamespace
        var legs: [BridgeLegs.Leg] = []
        var ports: [BridgePort] = []
        /// Where its ports lead.
        var address: IPv4Address?
        var ipv6: IPv6Address?
        var resolver: FilterTable?

        func keys() -> [PortReservations.Key] { ports.map(PortReservations.Key.init) }
    }

    /// Of which the kernel gives ports to clients (`net.ipv4.ip_local_port_range`).
    static let clientPorts: ClosedRange<UInt16> = 32_768...60_999

    public nonisolated var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }

    /// Starts the thread; the kernel is first touched by the first call.
    public init(_ configuration: BridgeConfiguration) throws {
        self.configuration = configuration
        relay = configuration.relay
        loop = try EventLoop(name: "bridges")
    }

    deinit { loop.stop() }

    // MARK: Networks

    /// Makes a network's bridge, or finds it as it should be.
    public func add(_ network: BridgeNetwork) throws {
        if let error = try add([network])[network.id] { throw error }
    }

    /// The same for several at once. Returns why some could not be made, by their ids.
    ///
    /// - Parameter keepingRules: leaves the rules of an earlier process until `sweep`, so that the published ports of its containers
    ///   answer while these are connected anew.
    public func add(_ wanted: [BridgeNetwork], keepingRules: Bool = false) throws -> [String: any Error] {
        var failures: [String: any Error] = [:]
        let missing = wanted.filter { networks[$0.id] != $0 }
        if missing.isEmpty { return failures }
        if keepingRules { keepsFormerRules = true }
        for network in missing {
            do {
                _ = try ensure(network)
                networks[network.id] = network
            } catch { failures[network.id] = error }
        }
        _ = try updateRules(isRepair: true)
        scheduleRepair()
        return failures
    }

    /// A subnet that neither the host nor any of `others` uses.
    public func freeSubnet(avoiding others: [IPv4Prefix]) throws -> IPv4Prefix {
        try configuration.freeSubnet(avoiding: others)
    }

    /// Removes a network's bridge. Does nothing if there is none.
    public func remove(_ id: String) throws {
        guard let network = networks.removeValue(forKey: id) else { return }
        do {
            _ = try updateRules(isRepair: false)
            try configuration.removeBridges([network.bridge])
        } catch {
            // Whoever tries again is to find it.
            networks[id] = network
            throw error
        }
    }

    /// Removes the bridges that an earlier process made and nobody has added since.
    private func removeStrayBridges() throws {
        let known = Set(networks.values.map(\.bridge))
        let strays = try configuration.present().bridges.filter { !known.contains($0) }
        guard !strays.isEmpty else { return }
        try configuration.removeBridges(strays)
    }

    private func ensure(_ network: BridgeNetwork) throws -> Int {
        try Files.createDirectories(configuration.directory, mode: 0o711)
        let file = configuration.bridgeFile(network.bridge)
        let isKnown = Files.exists(file)
        if !isKnown { try Files.write(file, Array(network.id.utf8)) }
        do {
            return try configuration.host.run { try HostBridge.ensure(network, mayExist: isKnown) }
        } catch {
            if !isKnown { try? Files.unlink(file) }
            throw error
        }
    }

    // MARK: Sandboxes

    /// Connects a container to its networks and publishes its ports, or changes what it has. Returns the namespace's file and
    /// the ports on the host.
    ///
    /// - Parameter isRunning: an earlier process connected it, so that its ports lead to it already. Whoever has taken one since does not
    ///   keep it from its networks.
    /// - Throws: `OverlayError` with `portTaken` that says who has the port. The container is then connected as before.
    public func attach(
        _ sandbox: BridgeSandbox, isRunning: Bool = false
    ) throws -> (path: String, ports: [BridgePort]) {
        guard NodeNetworkConfiguration.isSafeName(sandbox.id) else {
            throw OverlayError(.invalidAttachment, "container id \"\(sandbox.id)\" cannot be used as a file name")
        }
        try Files.createDirectories(configuration.directory, mode: 0o711)
        let former = sandboxes[sandbox.id]
        let namespace = configuration.sandboxNamespace(sandbox.id)
        var next = AttachedSandbox(
            namespace: namespace, legs: try legs(of: sandbox), resolver: former?.resolver)
        let exit = sandbox.endpoints.first { $0.networkID == sandbox.exit }
        (next.address, next.ipv6) = (exit?.address.address ?? sandbox.address, exit?.ipv6?.address)
        next.ports = next.address == nil ? [] : try reserve(sandbox.ports, for: sandbox.id, isRunning: isRunning)
        let kept = Set(next.legs.map(\.port))
        do {
            let legs = BridgeLegs(namespace: namespace, host: configuration.host)
            do {
                _ = try Phase.sandbox.measure {
                    try legs.reconcile(
                        next.legs, without: (former?.legs ?? []).map(\.port).filter { !kept.contains($0) })
                }
            } catch let error where isRunning {
                // It may have renamed an interface. Its ports are published all the same.
                log.warning("cannot check a container's interfaces", ["container": sandbox.id, "reason": "\(error)"])
            }
            sandboxes[sandbox.id] = next
            if former?.ports != next.ports || former?.address != next.address { try publish(former, next) }
            scheduleRepair()
        } catch {
            sandboxes[sandbox.id] = former
            _ = try? holdPorts(of: sandboxes.values)
            if former == nil, !isRunning { try? next.namespace.remove() }
            throw error
        }
        return (namespace.path, next.ports)
    }

    /// Leads a sandbox's DNS queries to the ports where its resolver listens, on 127.0.0.11 inside the sandbox.
    public func setResolver(_ id: String, udpPort: UInt16, tcpPort: UInt16) throws {
        guard let namespace = sandboxes[id]?.namespace else {
            throw OverlayError(.unknownSandbox, "no sandbox of container \(id) on this node")
        }
        let table = SandboxRules.resolverTable(udp: udpPort, tcp: tcpPort)
        if sandboxes[id]?.resolver == table { return }
        try namespace.run { _ = try PacketFilter().ensure(table) }
        sandboxes[id]?.resolver = table
    }

    /// Takes a container's sandbox and its published ports away; content where there are none.
    public func detach(_ id: String) throws {
        guard NodeNetworkConfiguration.isSafeName(id) else { return }
        let former = sandboxes.removeValue(forKey: id)
        // One that an earlier process made is found by its name.
        try (former?.namespace ?? configuration.sandboxNamespace(id)).remove()
        if let former, !former.ports.isEmpty { try publish(former, nil) }
    }

    /// Takes away every sandbox that is not of one of these containers, and every bridge that was not added.
    public func sweep(keeping ids: Set<String>) throws {
        if keepsFormerRules {
            keepsFormerRules = false
            _ = try mendRules()
        }
        for id in try configuration.present().sandboxes where !ids.contains(id) { try detach(id) }
        try removeStrayBridges()
        if networks.isEmpty { return }
        // What could not be connected anew stays as an earlier process left it.
        let unknown = ids.filter { sandboxes[$0] == nil }
        let kept = Set(sandboxes.values.flatMap { $0.legs.map(\.port) }).union(
            unknown.flatMap { id in networks.keys.map { BridgeConfiguration.port(of: id, on: $0) } })
        let bridges = Set(networks.values.map(\.bridge))
        try configuration.host.run { try HostBridge.removePorts(of: bridges, except: kept) }
    }

    private func legs(of sandbox: BridgeSandbox) throws -> [BridgeLegs.Leg] {
        let ipv6Networks = sandbox.endpoints.map(\.networkID).filter { id in
            networks[id].map { $0.ipv6Gateway != nil && !$0.isInternal } ?? false
        }
        // The way out may have IPv4 alone.
        let ipv6Exit = ipv6Networks.first { $0 == sandbox.exit } ?? ipv6Networks.first
        return try sandbox.endpoints.map { endpoint in
            guard let network = networks[endpoint.networkID] else {
                throw OverlayError(.unknownNetwork, "network \(endpoint.networkID) is not on this node")
            }
            return BridgeLegs.Leg(
                endpoint: endpoint, bridge: network.bridge,
                port: BridgeConfiguration.port(of: sandbox.id, on: network.id),
                gateway: network.id == sandbox.exit ? network.gateway.address : nil,
                ipv6Gateway: network.id == ipv6Exit ? network.ipv6Gateway?.address : nil,
                isIsolated: network.isolatesContainers)
        }
    }

    // MARK: Rules and repair

    func updateRules(isRepair: Bool) throws -> Int {
        if keepsFormerRules { return 0 }
        let ports = sandboxes.values.flatMap { sandbox -> [BridgeRules.Port] in
            guard let address = sandbox.address else { return [] }
            return sandbox.ports.map {
                BridgeRules.Port(
                    key: PortReservations.Key($0), target: address, ipv6Target: sandbox.ipv6,
                    targetPort: $0.containerPort)
            }
        }
        let next = BridgeRules(table: configuration.table, networks: networks.values, ports: ports)
        if next == rules && !isRepair { return 0 }
        // Unless this process knows that there is none.
        let mayHaveIPv6 = rules.map { $0.ipv6Table != nil } ?? true
        let (table, ipv6Table) = (next.filterTable, next.ipv6Table)
        var changes = try configuration.host.run(timed: .rules) {
            let filter = try PacketFilter()
            var count = 0
            if let ipv6Table {
                if try filter.ensure(ipv6Table) { count += 1 }
            } else if mayHaveIPv6 {
                try filter.removeIfPresent(table.name, .ipv6)
            }
            if try filter.ensure(table) { count += 1 }
            return count
        }
        rules = next
        let open = next.ports.map(\.key).filter { $0.address == .any }
        relay.serve(open.map { RelayedPort(transport: $0.transport, number: $0.port) }, isRepair: isRepair, on: loop)
        guard isRepair else { return changes }
        // The next repair tries again: another program may change its firewall at this very moment.
        do { changes += try passForeignFirewalls(next) } catch {
            report(["cannot check the other firewalls of this host: \(error)"])
        }
        return changes
    }

    private func passForeignFirewalls(_ rules: BridgeRules) throws -> Int {
        let bridges = rules.networks.map(\.bridge)
        let ipv6Bridges = rules.ipv6Networks.map(\.bridge)
        let (changed, problems) = try configuration.host.run { try OtherFirewalls.admit(bridges, ipv6: ipv6Bridges) }
        for chain in changed {
            log.info("a firewall of this host blocks containers: added rules that let them through", ["chain": chain])
        }
        report(problems)
        return changed.count
    }

    private func report(_ problems: [String]) {
        if problems == self.problems { return }
        self.problems = problems
        for problem in problems { log.warning("cannot set up all networks of containers", ["reason": problem]) }
    }

    /// Looks whether the kernel still holds what was made, and mends what does not. Returns how much that was.
    @discardableResult
    public func repair() throws -> Int {
        var changes = 0
        // One that cannot be mended keeps no other from it: a container may have renamed its interface.
        var failure: (any Error)?
        for network in networks.values.sorted(by: { $0.id < $1.id }) {
            do { changes += try ensure(network) } catch { failure = failure ?? error }
        }
        for (_, sandbox) in sandboxes.sorted(by: { $0.key < $1.key }) {
            do { changes += try repair(sandbox) } catch { failure = failure ?? error }
        }
        changes += try mendRules()
        if let failure { throw failure }
        return changes
    }

    private func repair(_ sandbox: AttachedSandbox) throws -> Int {
        let namespace = sandbox.namespace
        // Its container would stay in the one that is gone.
        guard namespace.exists else { return 0 }
        let changes = try BridgeLegs(namespace: namespace, host: configuration.host).reconcile(sandbox.legs)
        guard let resolver = sandbox.resolver else { return changes }
        let isMended = try namespace.run { try PacketFilter().ensure(resolver) }
        return changes + (isMended ? 1 : 0)
    }

    private func mendRules() throws -> Int {
        let changes = try updateRules(isRepair: true)
        // Flows that began without the rules would go on to the host itself.
        if changes > 0, rules?.ports.isEmpty == false { try forgetFlows(to: [], withHalfOpen: true) }
        return changes
    }

    private func scheduleRepair() {
        guard let interval = configuration.repairInterval, !isRepairScheduled, !networks.isEmpty || !sandboxes.isEmpty
        else { return }
        isRepairScheduled = true
        watchRules()
        loop.schedule(after: interval) { [weak self] in
            self?.assumeIsolated { bridges in
                bridges.isRepairScheduled = false
                do {
                    let changes = try bridges.repair()
                    if changes > 0 { bridges.log.warning("repaired the networks of containers", ["objects": changes]) }
                } catch {
                    bridges.log.error("cannot repair the networks of containers", ["reason": "\(error)"])
                }
                bridges.scheduleRepair()
            }
        }
    }

    /// Somebody else's change may close all published ports: that cannot wait for the next repair.
    private func watchRules() {
        if tableWatch != nil { return }
        // If the kernel does not tell, the repairs have to do.
        tableWatch = try? TableWatch(on: loop, in: configuration.host) { [weak self] in
            self?.assumeIsolated { $0.mendChangedRules() }
        }
    }

    private func mendChangedRules() {
        guard rules != nil, !networks.isEmpty || !sandboxes.isEmpty else { return }
        do {
            let changes = try mendRules()
            if changes == 0 { return }
            log.warning("somebody changed the host's firewall: restored the rules for containers", ["objects": changes])
        } catch {
            log.error("cannot restore the rules for containers", ["reason": "\(error)"])
        }
    }
}
