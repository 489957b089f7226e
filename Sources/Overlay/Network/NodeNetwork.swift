public import Model
public import Platform

/// A node's part of the cluster's networks: takes what the managers say and makes the kernel hold it.
///
/// All kernel work is done on one thread of its own, one call after the other. Nothing is remembered on disk: a process that
/// starts anew finds namespaces and interfaces by their names, compares and goes on.
public actor NodeNetwork {
    public nonisolated let configuration: NodeNetworkConfiguration
    nonisolated let loop: EventLoop
    let log = Logger("overlay")
    let metrics = NetworkMetrics()

    /// The last state that was applied.
    var state: NetworkState?
    /// Segments as they were last made, by network id.
    var segments: [String: Segment.Desire] = [:]
    /// Those where an address that was on another node is now on this one, so that the kernel still knows both.
    var mixedSegments: Set<String> = []
    /// Sandboxes attached since this process started, by task id.
    var sandboxes: [String: AttachedSandbox] = [:]
    /// Addresses on the gateway bridge by task id, also of sandboxes that only an earlier process attached.
    var gatewayAddresses: [String: IPv4Address] = [:]
    /// Whether the kernel's rules can look for a packet's socket; nil until a sandbox needs that.
    var matchesSockets: Bool?
    /// Whether the kernel has conntrack zones; nil until a sandbox needs them.
    var hasZones: Bool?
    var gateway: GatewayBridge?
    var gatewayAllocator: AddressAllocator?
    var hostRules: HostRules?
    /// The ingress router's leg on the ingress network, while this process has made or found it.
    var router: AttachedSandbox.Attachment?
    var ingressRules: IngressRules?
    var clientAddresses: ClientAddressSetup?
    /// The legs of the proxy's sandbox as this process made them; nil if they have to be compared with the kernel's.
    var proxyLegs: [AttachedSandbox.Attachment]?
    /// Whether this process has run `finishHostLegRemoval`.
    var isHostLegRemoved: Bool = false
    var reservations = PortReservations()
    var underlay = Underlay()
    /// The nodes whose routes `underlay` was found from.
    var measuredPeers: Set<IPv4Address>?
    var paths = SitePaths()
    var probes = PathProbes()
    var lostAddresses = LostAddresses()
    var waits = SuccessorWaits()
    /// Nil while all senders are accepted.
    var senderRules: SenderRules?
    /// Whether the kernel is known to have them.
    var hasSenderRules = false
    /// Problems of the last reconciliation: logged once, not every time.
    var problems: [String] = []
    /// The report for the managers about the host's own network; nil before it was looked at.
    public internal(set) var hostNetwork: HostNetwork?
    var hostSubnets: [HostSubnet] = []
    /// Why other firewalls could not be made to let containers through.
    var firewallProblems: [String] = []
    /// What other nodes have to know of this one to send it encrypted packets; nil while it cannot encrypt, and before that was known.
    var tunnelEnd: TunnelEnd?
    /// Why this node cannot encrypt, and what to do about it; nil if it can, and before anybody asked.
    var encryptionProblem: String?
    var hasKernelWireGuard: Bool?
    /// The settings that this process made WireGuard have.
    var wireGuardSettings: WireGuardSettings?
    var enforcer: PolicyEnforcer
    var takeover: Takeover
    /// The failures to update policies, by network ID; nil stands for the host.
    var policyProblems: [String?: String] = [:]
    var relay: PortRelay
    var listener: Signal?
    private var isRepairScheduled = false
    var isFlowSweepScheduled = false
    var isWaitCheckScheduled = false
    private var tableWatch: TableWatch?
    /// This node's address on the underlay at present.
    private(set) var dataPathAddress: IPv4Address
    var publicAddresses: [String] = []
    /// Whether a firewall of the host decides on the packets that the host itself gets and sends.
    var hasInputFirewall = false

    /// A sandbox as this process made or found it.
    struct AttachedSandbox: Sendable {
        var legs: [Attachment]
        var hasGateway: Bool
        /// Nil for a container without a service.
        var serviceID: String?
        /// Made by this process, so that nothing can have been translated in it before.
        var isNew = false
        var rules: SandboxRules?
        /// Of the table that these rules are.
        var seal: PacketFilter.Seal?
        /// Flows may lead to backends that its services had before.
        var hasStaleFlows = false
        var resolver: FilterTable?
        var clientAddresses: ClientAddressRules.Server?

        struct Attachment: Sendable, Equatable {
            var networkID: String
            var address: IPv4Prefix
            /// Nil on networks that have IPv4 only.
            var ipv6: IPv6Prefix?
        }
    }

    public nonisolated var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }

    /// Starts the thread; the kernel is first touched by the first call.
    public init(_ configuration: NodeNetworkConfiguration) throws {
        self.configuration = configuration
        dataPathAddress = configuration.dataPathAddress
        loop = try EventLoop(name: "overlay")
        enforcer = PolicyEnforcer(configuration)
        relay = configuration.relay
        takeover = try configuration.pinned().tasks.isEmpty ? .done : .findingSandboxes
    }

    deinit { loop.stop() }

    /// Whether this host has IPv6, and so can give containers IPv6 addresses.
    public static var hasIPv6: Bool { NamespaceSetting.hasIPv6 }

    /// The abilities of this host's kernel that networks need.
    public var abilities: [HostAbility] {
        (Self.hasIPv6 ? [.ipv6] : []) + (BridgeFiltering.isAvailable ? [.bridgeFiltering] : [])
    }

    // MARK: State

    /// Makes the kernel hold this state. One that is older than the last applied is ignored.
    ///
    /// One network's failure does not keep the others from being done: the report says what could not be.
    @discardableResult
    public func apply(_ state: NetworkState) throws -> NetworkReport {
        if let current = self.state, state.revision < current.revision { return NetworkReport() }
        lostAddresses.follow(from: self.state, to: state, nodeID: configuration.nodeID)
        if losesIngressTask(by: state) { forgetConnectionsToEndedTasks() }
        waits.follow(state, until: loop.time.monotonic + configuration.successorWait)
        scheduleWaitCheck()
        let previous = self.state
        defer { resetConnectionsToDeposedLeaders(in: state, since: previous) }
        self.state = state
        if takeover == .awaitingManagers { takeover = .done }
        scheduleRepair()
        return try reconcile(state, isRepair: false)
    }

    /// Has the next state count whatever its revision: the cluster came back from an older backup.
    public func beginAnew() { state?.revision = 0 }

    /// Moves this node's end of all tunnels to another address of the host.
    public func move(to address: IPv4Address) throws {
        guard address != dataPathAddress else { return }
        dataPathAddress = address
        measuredPeers = nil
        if let state { _ = try reconcile(state, isRepair: false) }
    }

    /// Looks whether the kernel still holds what was applied, and mends what does not.
    @discardableResult
    public func repair() throws -> NetworkReport {
        var report = NetworkReport()
        if let state { report.add(try reconcile(state, isRepair: true)) }
        return report
    }

    private func scheduleRepair() {
        guard let interval = configuration.repairInterval, !isRepairScheduled else { return }
        isRepairScheduled = true
        watchRules()
        loop.schedule(after: interval) { [weak self] in
            self?.assumeIsolated { network in
                network.isRepairScheduled = false
                do {
                    let report = try network.repair()
                    if report.repaired > 0 {
                        network.log.warning("repaired the node's network", ["objects": report.repaired])
                    }
                } catch {
                    network.log.error("cannot check the node's network", ["reason": "\(error)"])
                }
                if network.state != nil { network.scheduleRepair() }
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
        guard state != nil, hostRules != nil else { return }
        do {
            let report = try reconcileHost(isRepair: true)
            if report.repaired == 0 { return }
            log.warning(
                "somebody changed the host's firewall: restored the rules for services", ["objects": report.repaired])
        } catch {
            log.error("cannot restore the rules for services", ["reason": "\(error)"])
        }
    }

    // MARK: Sandboxes

    /// Makes a task's sandbox, or finds the one that is there and mends it. May be called again with other attachments.
    ///
    /// - Parameters:
    ///   - serviceID: whose policy applies. It is in force when the call returns.
    ///   - attachments: the task's place on each network, addresses with prefix length. The networks must be part of the applied
    ///     state, or have been made by an earlier process.
    ///   - leadsOut: whether it reaches the outside, unless all its networks are internal.
    public func attachSandbox(
        _ taskID: String, ofService serviceID: String? = nil, attachments: [NetworkAttachment], leadsOut: Bool = true
    ) throws -> SandboxHandle {
        try open()
        guard NodeNetworkConfiguration.isSafeName(taskID) else {
            throw OverlayError(.invalidAttachment, "task id \"\(taskID)\" cannot be used as a file name")
        }
        let legs = try attachments.map(Self.attachment)
        if !sandbox(taskID).namespace.exists { try checkEncryption(of: legs) }
        return try attach(taskID, ofService: serviceID, legs, hasGateway: leadsOut && !isInternal(legs))
    }

    func isInternal(_ legs: [AttachedSandbox.Attachment]) -> Bool {
        !legs.isEmpty && legs.allSatisfy { leg in network(leg.networkID)?.isInternal ?? false }
    }

    func attach(
        _ taskID: String, ofService serviceID: String? = nil, _ legs: [AttachedSandbox.Attachment], hasGateway: Bool
    ) throws -> SandboxHandle {
        if legs.contains(where: { $0.ipv6 != nil }) { try NamespaceSetting.checkIPv6() }
        var sandbox = sandboxes[taskID] ?? AttachedSandbox(legs: legs, hasGateway: hasGateway)
        sandbox.legs = legs
        sandbox.hasGateway = hasGateway
        sandbox.serviceID = serviceID
        sandbox.isNew = try Phase.sandbox.measure { try makeLegs(taskID, sandbox).isNew }
        sandboxes[taskID] = sandbox
        metrics.record(sandboxes: sandboxes.count)
        try updateRules(of: taskID, isRepair: true)
        try forgetFlows(of: taskID)
        for network in legs.compactMap({ network($0.networkID) }) { try enforcePolicies(on: network) }
        // A task that publishes ports may be reached here now.
        if state != nil { try reconcileHost(isRepair: false) }
        return SandboxHandle(
            taskID: taskID, path: configuration.sandboxNamespace(taskID).path,
            addresses: Dictionary(legs.map { ($0.networkID, $0.address) }) { first, _ in first },
            gatewayAddress: hasGateway ? gatewayAddresses[taskID] : nil,
            gateway: hasGateway ? gateway?.address.address : nil)
    }

    /// Leads a sandbox's DNS queries to the ports where its resolver listens, on 127.0.0.11 inside the sandbox.
    public func setResolver(_ taskID: String, udpPort: UInt16, tcpPort: UInt16) throws {
        guard sandboxes[taskID] != nil else {
            throw OverlayError(.unknownSandbox, "no sandbox of task \(taskID) on this node")
        }
        let table = SandboxRules.resolverTable(udp: udpPort, tcp: tcpPort)
        _ = try sandbox(taskID).ensure(table)
        sandboxes[taskID]?.resolver = table
    }

    /// Takes a task's sandbox away; content where there is none.
    ///
    /// Its interfaces go with the namespace, in the kernel's own time; where a process keeps the namespace alive, the next
    /// `repair` or `sweep` cuts them off.
    public func detachSandbox(_ taskID: String) throws {
        try open()
        guard NodeNetworkConfiguration.isSafeName(taskID) else { return }
        try sandbox(taskID).namespace.remove()
        let known = sandboxes.removeValue(forKey: taskID)
        metrics.record(sandboxes: sandboxes.count)
        for leg in known?.legs ?? [] {
            segments[leg.networkID]?.ports[NodeNetworkConfiguration.overlayPort(taskID)] = nil
        }
        if let address = gatewayAddresses.removeValue(forKey: taskID) {
            gatewayAllocator?.release(address, at: .now)
            forgetConnectionsToEndedTasks()
        }
        guard let state else { return }
        try reconcileHost(isRepair: false)
        // The managers may have taken the network back while this sandbox still held it.
        if known?.legs.allSatisfy({ network($0.networkID) != nil }) != true { try removeOrphans(state) }
    }

    /// Removes every sandbox that is not of one of these tasks or containers, and every interface without a sandbox. A restarted
    /// daemon calls it once it has attached the others again.
    @discardableResult
    public func sweep(keeping tasks: Set<String>, containers: Set<String> = []) throws -> NetworkReport {
        let isTakingOver = takeover == .findingSandboxes
        if isTakingOver { takeover = .awaitingManagers }
        let pinned = try configuration.pinned()
        // A new node makes its gateway bridge with the first state, which says which subnets are taken.
        if state == nil, pinned.tasks.isEmpty, pinned.networks.isEmpty { return NetworkReport() }
        try open()
        if isTakingOver, let state, state.policies != nil { _ = try reconcile(state, isRepair: false) }
        var report = NetworkReport()
        for taskID in pinned.tasks where !tasks.contains(taskID) {
            if let containerID = NodeNetworkConfiguration.container(ofSandbox: taskID) {
                if containers.contains(containerID) { continue }
                try disconnectContainer(containerID)
            } else {
                try detachSandbox(taskID)
            }
            report.removed += 1
        }
        report.removed += try removeStrayPorts()
        return report
    }

    /// Deletes the bridge ports of sandboxes that are no more. Returns how many.
    func removeStrayPorts() throws -> Int {
        let kept = try configuration.pinned()
        let sandboxIDs = kept.tasks + NodeNetworkConfiguration.ownSandboxes
        var count = 0
        for networkID in kept.networks {
            let present = sandboxIDs.filter { !hasLeft($0, networkID) }
            count += try segment(networkID).removePorts(except: Set(present.map(NodeNetworkConfiguration.overlayPort)))
        }
        let gatewayPorts = Set(sandboxIDs.map(NodeNetworkConfiguration.gatewayPort))
        let bridge = configuration.gatewayBridge
        return try count
            + configuration.host.run { try GatewayBridge.removePorts(of: bridge, except: gatewayPorts) }
    }

    /// Takes everything of this node away, for one that leaves the cluster.
    public func removeAll() throws {
        _ = try reservations.reserve([], in: configuration.host)
        probes = PathProbes()
        try configuration.removeNetwork()
        (state, gateway, gatewayAllocator, hostRules) = (nil, nil, nil, nil)
        (segments, sandboxes, gatewayAddresses) = ([:], [:], [:])
        (router, ingressRules, proxyLegs) = (nil, nil, nil)
        clientAddresses = nil
        (tunnelEnd, wireGuardSettings) = (nil, nil)
        (senderRules, hasSenderRules) = (nil, false)
        (enforcer, relay) = (PolicyEnforcer(configuration), configuration.relay)
    }

    // MARK: Parts

    func sandbox(_ taskID: String) -> Sandbox {
        Sandbox(taskID: taskID, namespace: configuration.sandboxNamespace(taskID), host: configuration.host)
    }

    func segment(_ networkID: String) -> Segment {
        Segment(namespace: configuration.networkNamespace(networkID), host: configuration.host)
    }

    func network(_ id: String) -> OverlayNetwork? { state?.networks.first { $0.id == id } }

    static func attachment(_ given: NetworkAttachment) throws -> AttachedSandbox.Attachment {
        guard NodeNetworkConfiguration.isSafeName(given.network.id) else {
            throw OverlayError(.invalidAttachment, "network id \"\(given.network.id)\" cannot be used as a file name")
        }
        guard let text = given.addresses.first, let address = IPv4Prefix(text) else {
            throw OverlayError(
                .invalidAttachment,
                "attachment to network \(given.network.spec.name) has no IPv4 address with prefix length: "
                    + given.addresses.joined(separator: ", "))
        }
        return AttachedSandbox.Attachment(
            networkID: given.network.id, address: address, ipv6: given.addresses.compactMap { IPv6Prefix($0) }.first)
    }
}

extension Duration {
    /// A reading of the monotonic clock.
    static var now: Duration { ContinuousClock.now.durationSinceBoot }
}

extension ContinuousClock.Instant {
    private static let start = ContinuousClock.now

    /// Time since this process first asked.
    fileprivate var durationSinceBoot: Duration { Self.start.duration(to: self) }
}
