import Channels
import Model
import Overlay
import Platform

/// A joining node's key for the tunnels between sites, and its search for nodes in its own network.
struct JoiningSite: Sendable {
    private enum Limits {
        /// The nodes of each network that are asked, and those of all.
        static let ofNetwork = 3
        static let neighbours = 64
        /// A neighbour answers at once, and an address of another network not at all.
        static let answer: Duration = .milliseconds(1500)
    }

    /// What the node tells the managers.
    let end: SiteEnd
    private let record: SiteRecord
    private let path: String

    /// Nil if the node cannot have tunnels.
    init?(at addresses: NodeAddresses, _ configuration: DaemonConfiguration) async {
        guard configuration.sitePort > 0 else { return nil }
        let made = try? await runOnThread(named: "site-key") {
            var record = try SiteRecord(nodeID: "", runDirectory: configuration.runDirectory)
            record.localAddress = Self.localAddress(chosen: addresses.dataPath, on: .current)
            return (
                record, try record.end(port: configuration.sitePort, publicAddresses: configuration.publicAddresses)
            )
        }
        guard let made else { return nil }
        (record, end) = made
        path = configuration.siteRecordPath
    }

    /// The private address by which later nodes of this network can find this one.
    static func localAddress(chosen: IPv4Address, on host: HostAddresses) -> IPv4Address? {
        if chosen.isPrivate, host.has(chosen) { return chosen }
        let own = host.interfaces.filter { !HostNetwork.isLocalInterface($0.name) }
        // A private address beside a public one may only be the anchor of a floating address.
        let outer = Set(own.filter(\.address.isPublic).map(\.name))
        return own.first { $0.address.isPrivate && !outer.contains($0.name) }?.address
    }

    /// Gives the identity the addresses that the leader has chosen, and writes the node's record.
    ///
    /// - Parameter asked: the manager that has answered, and where.
    func settle(
        _ identity: inout NodeIdentity, in map: SiteMap?, asked: (nodeID: String, address: SocketAddress),
        loop: EventLoop
    ) async throws {
        var record = record
        (record.nodeID, record.map) = (identity.nodeID, map ?? SiteMap())
        if let manager = map?[asked.nodeID] {
            record.endpoints[asked.nodeID] = asked.address.withPort(manager.end.tunnel.port).description
        }
        if let map, let own = map[identity.nodeID], SiteAddress.contains(own.dataPath) {
            let port = try identity.location().advertise.port ?? 0
            identity.move(to: NodePlace(advertise: .ipv4(own.clusterHost, port), dataPath: own.dataPath))
            record.network = own.end.network
            let links = ClusterLinks(try identity.openCredentials(), loop: loop)
            if own.end.network == own.nodeID, let found = await Self.neighbour(of: own, in: map, port: port, links) {
                (record.network, record.localAddress) = found
            }
        } else {
            record.localAddress = nil
        }
        try await runOnThread(named: "site-key") { [record, path] in try record.write(to: path) }
    }

    /// Asks nodes of the other networks at their private addresses. One that sees a private address of this host is a neighbour.
    private static func neighbour(
        of own: SiteMap.Member, in map: SiteMap, port: UInt16, _ links: ClusterLinks
    ) async -> (network: String?, localAddress: IPv4Address?)? {
        var counts: [String?: Int] = [:]
        let asked = map.members.filter { member in
            guard member.nodeID != own.nodeID, (member.end.localAddress ?? member.clusterHost).isPrivate else {
                return false
            }
            counts[member.end.network, default: 0] += 1
            return counts[member.end.network, default: 0] <= Limits.ofNetwork
        }
        let host = HostAddresses.current
        let answers = await Array(asked.prefix(Limits.neighbours)).mapSideBySide(limit: Limits.neighbours) { member in
            let address = "\(member.end.localAddress ?? member.clusterHost):\(port)"
            let origin = try await withTimeLimit(Limits.answer, on: links.loop.time, orThrow: ChannelError.timedOut) {
                try await links.origin(seenAt: address, by: member.nodeID)
            }
            return (network: member.end.network, localAddress: origin.ipv4Host)
        }
        return answers.lazy.compactMap { try? $0.get() }.first {
            $0.localAddress.map { $0.isPrivate && host.has($0) } == true
        }
    }
}
