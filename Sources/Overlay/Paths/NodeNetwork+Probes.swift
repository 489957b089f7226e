import Model
public import Platform

/// The state of a node's probes.
struct PathProbes {
    /// Where the probes of a path go.
    struct Target {
        let address: IPv4Address
        let tag: MACAddress
        /// The largest MTU of the networks that use the path.
        let mtu: UInt32

        /// The tag of large probes. It differs from every `tag` in its first byte.
        var largeTag: MACAddress { MACAddress(value: tag.value | 0x04 << 40) }
    }

    /// The device for encrypted networks under `true`, and the other one under `false`.
    var devices: [Bool: ProbeDevice] = [:]
    var health = PathHealth()
    var large = LargeProbes()
    /// The paths to the nodes with ready tasks on this node's networks, sorted.
    var used: [OverlayPath] = []
    var targets: [OverlayPath: Target] = [:]
    var pathsByTag: [MACAddress: OverlayPath] = [:]
    var pathsByLargeTag: [MACAddress: OverlayPath] = [:]
    /// The paths that have answered in the current round.
    var answered: Set<OverlayPath> = []
    /// The probes of the leader's last request, by tag.
    var requested: [MACAddress: (nodeID: String, hasAnswered: Bool)] = [:]
    var broken: Set<OverlayPath> = []
    var isScheduled = false
    var listener: Signal?
}

/// Probes of the overlay paths that this node uses. Its containers and published ports avoid the tasks behind a broken one.
extension NodeNetwork {
    /// The VXLAN network identifier of the probes, the highest one.
    public static let probeVNI: UInt32 = (1 << 24) - 1

    /// Wakes the listener from now on when `silentNodes`, `nodesLosingLargePackets` or `unreachableTasks` may have changed.
    public func reportPaths(to listener: Signal) { probes.listener = listener }

    /// The IDs of the nodes that do not answer probes, sorted.
    public var silentNodes: [String] { Set(probes.broken.map(\.nodeID)).sorted() }

    /// The IDs of the nodes that answer small probes but no large ones, sorted. Their tasks stay in use.
    public var nodesLosingLargePackets: [String] { Set(probes.large.losing.map(\.nodeID)).sorted() }

    /// The IDs of the tasks behind broken paths.
    public var unreachableTasks: Set<String> {
        guard !probes.broken.isEmpty else { return [] }
        let networks = state?.networks.filter { !$0.isIngress } ?? []
        return Set(networks.flatMap { network in network.endpoints.filter { !reaches($0, on: network) }.map(\.taskID) })
    }

    /// The ready tasks of one service that get new connections from this node: those that it reaches, and of these the ones in its
    /// site. If it reaches none, all are tried.
    func preferred(_ endpoints: [Endpoint], on network: OverlayNetwork) -> [Endpoint] {
        let reached = probes.broken.isEmpty ? endpoints : endpoints.filter { reaches($0, on: network) }
        return paths.nearest(reached.isEmpty ? endpoints : reached)
    }

    private func reaches(_ endpoint: Endpoint, on network: OverlayNetwork) -> Bool {
        !probes.broken.contains(OverlayPath(nodeID: endpoint.nodeID, isEncrypted: network.isEncrypted))
    }

    /// Has a probe device for each kind of network in the state, and probes the paths that the state uses.
    func reconcileProbes(_ state: NetworkState, isRepair: Bool) throws {
        guard configuration.probesPaths else { return }
        defer { findUsedPaths(in: state) }
        for isEncrypted in [false, true] {
            let segment = configuration.probeSegment(isEncrypted: isEncrypted)
            let isUsed = isEncrypted ? wireGuardSettings != nil : state.networks.contains { !$0.isEncrypted }
            guard isUsed else {
                probes.devices[isEncrypted] = nil
                if Files.exists(segment.namespace.path) { try segment.remove() }
                continue
            }
            let parameters = VXLANParameters(
                vni: Self.probeVNI, local: source(isEncrypted: isEncrypted), port: configuration.dataPathPort)
            // The ingress routers cannot test unencrypted VXLAN if their network is encrypted.
            let ingress = state.networks.first { $0.isIngress && $0.isEncrypted && !isEncrypted }
            let ownAddress = ingress.flatMap { network in
                network.nodeAddress.map { IPv4Prefix(address: $0, length: network.subnet.length) }
            }
            if let device = probes.devices[isEncrypted], device.parameters == parameters,
                device.ownAddress == ownAddress
            {
                if isRepair { try device.repair() }
            } else {
                probes.devices[isEncrypted] = nil
                probes.devices[isEncrypted] = try ProbeDevice(in: segment, parameters, ownAddress: ownAddress)
            }
        }
    }

    private func findUsedPaths(in state: NetworkState) {
        var targets: [OverlayPath: PathProbes.Target] = [:]
        for network in state.networks where paths.probing != nil && probes.devices[network.isEncrypted] != nil {
            let size = mtu(of: network)
            for endpoint in network.endpoints where endpoint.isReady {
                let path = OverlayPath(nodeID: endpoint.nodeID, isEncrypted: network.isEncrypted)
                guard targets[path]?.mtu ?? 0 < size, path.nodeID != configuration.nodeID else { continue }
                let address = path.isEncrypted ? endpoint.tunnelAddress : paths.address(for: endpoint.tunnelAddress)
                targets[path] = .init(address: address, tag: probes.targets[path]?.tag ?? tag(of: path), mtu: size)
            }
        }
        probes.targets = targets
        probes.used = targets.keys.sorted()
        probes.pathsByTag = Dictionary(targets.map { ($0.value.tag, $0.key) }) { first, _ in first }
        probes.pathsByLargeTag = Dictionary(targets.map { ($0.value.largeTag, $0.key) }) { first, _ in first }
        if !probes.broken.isEmpty { probes.listener?.wake() }
        scheduleProbes()
    }

    /// A locally administered address that stands for both ends of the path.
    func tag(of path: OverlayPath) -> MACAddress {
        let hash = StableHash.value(of: "\(configuration.nodeID) \(path.nodeID) \(path.isEncrypted)".utf8)
        return MACAddress(value: 0x02 << 40 | hash & 0xFF_FFFF_FFFF)
    }

    private func scheduleProbes() {
        guard !probes.isScheduled, !probes.used.isEmpty || !probes.broken.isEmpty || !probes.large.losing.isEmpty else {
            return
        }
        probes.isScheduled = true
        loop.schedule(after: .seconds(max(1, paths.probing?.seconds ?? 1))) { [weak self] in
            self?.assumeIsolated { network in
                network.probes.isScheduled = false
                network.probe()
                network.sendLargeProbes()
                network.scheduleProbes()
            }
        }
    }

    /// Reads the answers that have arrived, for the current round and for the leader's request.
    func collectAnswers() {
        for tag in probes.devices.values.flatMap({ $0.answers() }) {
            if let path = probes.pathsByTag[tag] { probes.answered.insert(path) }
            if let path = probes.pathsByLargeTag[tag] { probes.large.note(answerOf: path) }
            probes.requested[tag]?.hasAnswered = true
        }
    }

    private func probe() {
        collectAnswers()
        let answered = exchange(&probes.answered, with: [])
        for path in probes.health.round(of: probes.used, answered: answered) {
            if let target = probes.targets[path] {
                probes.devices[path.isEncrypted]?.send(target.tag, to: target.address)
            }
        }
        guard case let broken = probes.health.broken, broken != probes.broken, let state else { return }
        probes.broken = broken
        if broken.isEmpty {
            log.info("no overlay path is broken any more")
        } else {
            log.warning("nodes do not answer on overlay networks", ["nodes": silentNodes.joined(separator: " ")])
        }
        probes.listener?.wake()
        do { _ = try reconcile(state, isRepair: false) } catch {
            log.error("cannot lead connections past broken paths", ["reason": "\(error)"])
        }
    }

    private func sendLargeProbes() {
        let (before, used, broken) = (probes.large.losing, probes.used, probes.broken)
        for path in probes.large.round(of: used, broken: broken) {
            guard let target = probes.targets[path] else { continue }
            probes.devices[path.isEncrypted]?.send(target.largeTag, to: target.address, size: target.mtu)
        }
        if probes.large.losing != before { probes.listener?.wake() }
    }
}

extension NodeNetworkConfiguration {
    /// The namespace of a `ProbeDevice`, and the one in which its packets leave.
    func probeSegment(isEncrypted: Bool) -> Segment {
        Segment(
            namespace: .open("\(namespaceDirectory)/probes\(isEncrypted ? "-encrypted" : "")"),
            host: isEncrypted ? Place(namespace: wireGuard.namespace) : host)
    }
}
