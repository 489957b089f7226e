import Model
import Overlay
import Platform

/// A worker whose host was carried into another network finds its site there. The address of a manager is part of the Raft group, and
/// does not move into a tunnel.
extension Membership {
    private typealias Contact = NeighbourSearch.Contact

    /// The pause after a search in which no node of this node's network has answered.
    private static let searchPause: Duration = .seconds(15)

    /// Asks the other nodes of this node's network whether it is still there, and moves it if it is not.
    ///
    /// - Returns: when to ask again; nil once the place is certain.
    func followSite() async throws -> Duration? {
        let flags = environment.configuration
        guard identity.role != .manager, flags.advertiseAddress == nil, flags.dataPathAddress == nil,
            let end = await sites.end
        else { return nil }
        let (place, host) = (try identity.location(), HostAddresses.current)
        let others = contacts(in: await sites.map, port: place.advertise.port ?? 0)
        let mates = others.filter { $0.network == end.network && $0.address.ipv4Host?.isPrivate == true }
        let hasLostAddress = end.localAddress.map { !host.has($0) } ?? false
        guard !mates.isEmpty || hasLostAddress else { return nil }
        let search = NeighbourSearch(credentials, loop: environment.loops.cluster)
        guard await search.answers(of: mates).isEmpty else { return nil }
        if let found = await search.neighbour(among: others.filter { $0.network != end.network }) {
            try await move(to: found.network, at: found.localAddress)
            return nil
        }
        // The others may only be off, or have new addresses too. A manager among them that answers from outside is neither.
        let outside = await search.answers(of: outerContacts(of: Set(mates.map(\.nodeID)), in: await sites.map))
            .filter { $1.ipv4Host?.isPrivate != true }
        let local = JoiningSite.localAddress(chosen: end.localAddress ?? place.dataPath, on: host)
        guard !outside.isEmpty || hasLostAddress && local != nil, await search.answers(of: mates).isEmpty else {
            return Self.searchPause
        }
        environment.whereabouts.note(outside.map { ManagerEndpoint(nodeID: $0.0.nodeID, address: "\($0.0.address)") })
        // The network that it has left may be named after it.
        try await move(to: end.network == identity.nodeID ? Identifier.random() : identity.nodeID, at: local)
        return nil
    }

    /// The other nodes at their addresses within their networks, managers first. In a cluster with one site, only these are known.
    private func contacts(in map: SiteMap, port: UInt16) -> [Contact] {
        guard map.members.isEmpty else {
            let others = map.members.filter { $0.nodeID != identity.nodeID }
            return (others.filter(\.isManager) + others.filter { !$0.isManager }).map { Contact($0, port: port) }
        }
        return identity.managers.compactMap { manager in
            SocketAddress.parse(manager.address).map { Contact(nodeID: manager.nodeID, network: nil, address: $0) }
        }
    }

    /// These managers at the addresses that `reconnect` has found, and at their public ones.
    private func outerContacts(of nodeIDs: Set<String>, in map: SiteMap) -> [Contact] {
        let port = SocketAddress.parse(identity.advertiseAddress)?.port ?? 0
        let announced = map.members.filter(\.isManager).flatMap { member in
            member.end.hosts.map {
                ManagerEndpoint(nodeID: member.nodeID, address: $0.isIPv6 ? "[\($0)]:\(port)" : "\($0):\(port)")
            }
        }
        return (environment.whereabouts.found + announced).compactMap { manager in
            guard nodeIDs.contains(manager.nodeID), let address = SocketAddress.parse(manager.address),
                address.ipv4Host?.isPrivate != true
            else { return nil }
            return Contact(nodeID: manager.nodeID, network: manager.nodeID, address: address)
        }
    }

    /// Moves the node into a network. It then announces its address inside the tunnels, because its new one may not be unique.
    private func move(to network: String?, at localAddress: IPv4Address?) async throws {
        guard !isOver, identity.role != .manager else { return }
        log.warning("this node is in another network now", ["address": localAddress?.description ?? "none"])
        let (inner, former) = (SiteAddress(of: identity.nodeID).node, try identity.location())
        let place = NodePlace(advertise: .ipv4(inner, former.advertise.port ?? 0), dataPath: inner, flags: former.flags)
        // In this order, a node that stops in between finds no neighbour, and moves again.
        var moved = identity
        moved.move(to: place)
        try write(moved)
        await sites.move(to: network, at: localAddress)
        environment.whereabouts.place(identity.nodeID, at: place, problem: nil)
        await agent?.announce()
    }
}
