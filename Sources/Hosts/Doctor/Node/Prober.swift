import Glibc
package import HTTP
package import Platform

/// A node's part in probes: it listens, sends, and reports what has arrived. A new probe ends the one before it.
package actor Prober {
    private enum Limits {
        /// A probe that nobody collects ends after this time.
        static let lifetime: Duration = .seconds(60)
        static let connection: Duration = .seconds(3)
        /// How long `collect` waits for packets that are missing.
        static let stragglers: Duration = .seconds(1)
        /// Each packet is sent this often, so that one loss is no finding.
        static let copies = 2
        /// The largest MTU that is tried.
        static let mtu = 65_000
        /// The packets that one look reads.
        static let packets = 50_000
    }

    /// The usual MTUs of Ethernet, PPPoE, clouds and tunnels.
    private static let usualSizes = [1500, 1492, 1460, 1450, 1420, 1400, 1350, 1280]

    private struct Listening {
        let id: UInt64
        let receiver: ProbeReceiver
        /// Stands in for the cluster port of a node that is in no cluster yet.
        let port: SocketListener?
        let expiry: EventLoop.Timer
    }

    private let loop: EventLoop
    private var listening: Listening?

    package init(loop: EventLoop) { self.loop = loop }

    /// Begins to receive.
    ///
    /// - Parameter idlePort: the cluster port, if the daemon does not listen on it.
    package func listen(_ probe: Probe, idlePort: SocketAddress?) throws(HTTPError) {
        try Self.check(probe)
        if let listening { end(listening.id) }
        do {
            let port = try idlePort.map { try SocketListener(on: $0, loop: loop) { $0.close() } }
            let receiver = try ProbeReceiver()
            let expiry = loop.schedule(after: Limits.lifetime) { [weak self] in
                // A timer cannot wait for the actor.
                Task { await self?.end(probe.id) }
            }
            listening = Listening(id: probe.id, receiver: receiver, port: port, expiry: expiry)
        } catch { throw HTTPError(.conflict, "cannot listen for other nodes: \(error)") }
    }

    private func end(_ id: UInt64) {
        guard let listening, listening.id == id else { return }
        listening.port?.close()
        listening.expiry.cancel()
        self.listening = nil
    }

    /// Connects to the cluster port of each peer, and sends packets of several sizes to its UDP ports.
    ///
    /// - Returns: for each peer, why the connection failed; nil if it was made.
    package nonisolated func send(_ probe: Probe) async throws(HTTPError) -> [String?] {
        try Self.check(probe)
        let results = await probe.peers.indices.mapSideBySide(limit: Probe.peerLimit) { [loop] number in
            guard number != probe.own else { return }
            let peer = probe.peers[number]
            // The connection comes first, because packets can be lost while the peer's hardware address is looked up.
            defer { if peer.listens { try? Self.sendPackets(of: probe, to: peer) } }
            let address = SocketAddress.ipv4(peer.clusterAddress, peer.ports.cluster)
            try await SocketStream.connect(to: address, loop: loop, timeout: Limits.connection).close()
        }
        return results.map { result in
            guard case .failure(let error) = result else { return nil }
            return (error as? SystemError)?.reason ?? "\(error)"
        }
    }

    /// The addresses at which a firewall drops connections. One without a route from here is not among them.
    package nonisolated func reach(_ addresses: [String]) async -> [String] {
        let targets = addresses.prefix(Probe.peerLimit).compactMap(SocketAddress.parse).filter { $0.port != nil }
        let results = await targets.mapSideBySide(limit: Probe.peerLimit) { [loop] in
            try await SocketStream.connect(to: $0, loop: loop, timeout: Limits.connection).close()
        }
        return zip(targets, results).compactMap { target, result in
            guard case .failure(let error as SystemError) = result, error.errno == ETIMEDOUT else { return nil }
            return target.description
        }
    }

    private static func sendPackets(of probe: Probe, to peer: Probe.Peer) throws(SystemError) {
        let overlay = try ConnectedDatagrams(to: .ipv4(peer.dataPathAddress, peer.ports.dataPath))
        let encrypted = try ConnectedDatagrams(to: .ipv4(peer.dataPathAddress, peer.ports.wireGuard))
        let mtu = min(try overlay.allowFragments(), Limits.mtu)
        let packet = ProbePacket(id: probe.id, sender: UInt16(probe.own), routeMTU: UInt16(mtu))
        for _ in 0..<Limits.copies {
            encrypted.send(packet.payload(size: ProbePacket.smallestSize))
            for size in [ProbePacket.smallestSize, mtu] + usualSizes.filter({ $0 < mtu }) {
                overlay.send(packet.payload(size: size))
            }
        }
    }

    /// Ends the probe, and returns the largest packet of each sender to each port.
    package func collect(_ probe: Probe) async throws -> [Probe.Arrival] {
        try Self.check(probe)
        guard let receiver = listening?.receiver, listening?.id == probe.id else {
            throw HTTPError(.conflict, "another check of the network ran at the same time")
        }
        defer { end(probe.id) }
        let ports = probe.peers[probe.own].ports
        let expected = 2 * probe.peers.indices.count { $0 != probe.own && probe.peers[$0].listens }
        var largest: [[Int]: Probe.Arrival] = [:]
        try await loop.time.poll(every: .milliseconds(20), within: Limits.stragglers) {
            for _ in 0..<Limits.packets {
                guard let packet = receiver.next() else { break }
                guard let arrival = ProbePacket.arrival(in: packet, id: probe.id),
                    probe.peers.indices.contains(arrival.sender),
                    [ports.dataPath, ports.wireGuard].contains(arrival.port)
                else { continue }
                let key = [arrival.sender, Int(arrival.port)]
                if arrival.size > largest[key]?.size ?? 0 { largest[key] = arrival }
            }
            return largest.values.count { $0.port != ports.dataPath || $0.size >= $0.routeMTU } >= expected
        }
        return largest.values.sorted { ($0.sender, $0.port) < ($1.sender, $1.port) }
    }

    private static func check(_ probe: Probe) throws(HTTPError) {
        guard probe.peers.count <= Probe.peerLimit, probe.peers.indices.contains(probe.own) else {
            throw HTTPError(.badRequest, "a probe needs 1 to \(Probe.peerLimit) nodes, and this node among them")
        }
    }
}
