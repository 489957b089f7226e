import Glibc
import Model
public import Platform

/// The way to the other nodes: their addresses, the size of packets, and who may send.
extension NodeNetwork {
    /// Follows a change of `NodeNetworkConfiguration.paths`.
    public func followPaths() throws {
        if let state, configuration.paths() != paths { _ = try reconcile(state, isRepair: false) }
    }

    /// Where the tunnels of the other nodes end, as far as the last state says.
    public func peers() -> [IPv4Address] {
        Set(state?.networks.flatMap { $0.nodePeers.map(\.tunnelAddress) } ?? []).sorted()
    }

    /// The address that VXLAN packets are sent from.
    func source(isEncrypted: Bool) -> IPv4Address {
        // With tunnels, the source address depends on the route. Translating it would break the checksum of the UDP header.
        isEncrypted ? dataPathAddress : paths.hasTunnels ? .any : underlay.source
    }

    /// Sends pings and TCP packets through the ingress network to the routers of the other nodes. If that network is encrypted, TCP is also
    /// tested between the unencrypted probe devices.
    ///
    /// Nothing is sent where routers do not all know each other, or where a policy may keep them apart.
    ///
    /// - Returns: the IDs of the nodes that answer no ping, and of those that answer pings but no TCP.
    public func testPeers() async throws -> (silent: [String], withoutTCP: [String]) {
        guard let router, let state, state.policies == nil, let peers = network(router.networkID)?.nodePeers,
            peers.count < Self.mutualPeers
        else { return ([], []) }
        let addresses = peers.map(\.address)
        var outcome = try await test(
            addresses, from: router.address.address, in: sandbox(IngressRules.sandboxID).namespace)
        if let device = probes.devices[false], let own = device.ownAddress {
            let targets = peers.map { ($0.address, paths.address(for: $0.tunnelAddress)) }
            try device.introduce(to: Dictionary(targets) { first, _ in first })
            // Silence is no fault here: a node without an unencrypted network has no such address.
            outcome.withoutTCP += try await test(addresses, from: own.address, in: device.segment.namespace).withoutTCP
        }
        return (
            peers.filter { outcome.silent.contains($0.address) }.map(\.nodeID),
            peers.filter { outcome.withoutTCP.contains($0.address) }.map(\.nodeID)
        )
    }

    private func test(
        _ addresses: [IPv4Address], from source: IPv4Address, in namespace: NetworkNamespace
    ) async throws -> (silent: Set<IPv4Address>, withoutTCP: [IPv4Address]) {
        let silent = try await namespace.perform {
            let socket = try EchoSocket(from: source)
            var silent = Set(addresses)
            for round in 0..<100 where !silent.isEmpty {
                if round.isMultiple(of: 20) { socket.send(to: silent) }
                usleep(20_000)
                silent.subtract(socket.answers())
            }
            return silent
        }
        let reached = addresses.filter { !silent.contains($0) }
        let timeouts = await reached.mapSideBySide { address in
            try await namespace.perform { try HandshakeProbe.timesOut(at: address) }
        }
        return (silent, try zip(reached, timeouts).filter { try $0.1.get() }.map(\.0))
    }

    /// A node without a task on the ingress network is told of so many others.
    private static let mutualPeers = 32

    /// Measures the routes to the nodes of the state, and admits their packets. Returns how much had to be repaired.
    func reconcileUnderlay(_ state: NetworkState, isRepair: Bool) throws -> Int {
        let (own, formerPaths) = (dataPathAddress, paths)
        paths = configuration.paths()
        let announced = Set(
            state.networks.flatMap { $0.endpoints.map(\.tunnelAddress) + $0.nodePeers.map(\.tunnelAddress) })
        let peers = paths.detours.isEmpty ? announced : Set(announced.map(paths.address))
        // A route that changes is found by the next repair.
        if peers != measuredPeers || isRepair {
            underlay = try configuration.host.run { try Underlay(from: own, to: peers) }
            measuredPeers = peers
        } else if paths == formerPaths, hasSenderRules {
            return 0
        }
        let rules = paths.otherSenders.map {
            SenderRules(
                table: configuration.senderTable, gatewayBridge: configuration.gatewayBridge,
                port: configuration.dataPathPort, members: peers.union($0).union(paths.neighbours).sorted(),
                interface: underlay.interface)
        }
        let isKnown = hasSenderRules && rules == senderRules
        var isChanged = false
        hasSenderRules = false
        if !isKnown || isRepair {
            isChanged = try configuration.host.run(timed: .rules) { [table = configuration.senderTable] in
                if let rules { return try PacketFilter().ensure(rules.filterTable) }
                try PacketFilter().removeIfPresent(table, .ipv4)
                return false
            }
        }
        (senderRules, hasSenderRules) = (rules, true)
        return isKnown && isChanged ? 1 : 0
    }
}
