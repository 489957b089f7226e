import Model
import Overlay
import Platform

/// A joining node's key for the tunnels between sites, and its first place among the sites.
struct JoiningSite: Sendable {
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
            let search = NeighbourSearch(try identity.openCredentials(), loop: loop)
            let others = map.members.filter { $0.nodeID != own.nodeID }.map { NeighbourSearch.Contact($0, port: port) }
            if own.end.network == own.nodeID, let found = await search.neighbour(among: others) {
                (record.network, record.localAddress) = (found.network, found.localAddress)
            }
        } else {
            record.localAddress = nil
        }
        try await runOnThread(named: "site-key") { [record, path] in try record.write(to: path) }
    }
}
