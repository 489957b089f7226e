import Model
import Platform

/// Decides how one node reaches each other one: without a tunnel, by a direct tunnel, or through a manager. Pure: the map and WireGuard's
/// counters in, WireGuard's peers out.
///
/// Both ends of a relayed path must choose the same manager, because WireGuard accepts an address from one peer only. Each takes the first
/// manager to which it has a direct tunnel, and which reports one to the other end.
struct SiteLinks: Sendable {
    /// Numbers of looks. There is one every second, and each peer is sent an echo request with it.
    enum Limits {
        /// A tunnel without a packet for so long is down.
        static let silence = 5
        /// WireGuard renews a session every two minutes, and refuses it after three.
        static let sessionAge = 190
        /// Each endpoint is tried for so long. WireGuard repeats its handshake after five seconds.
        static let attempt = 6
    }

    /// What WireGuard reports about one peer.
    struct Reading: Sendable, Equatable {
        var endpoint: SocketAddress?
        /// The time of the last handshake; 0 for none. Only its changes count.
        var handshake: Int64 = 0
        var receivedBytes: UInt64 = 0
        /// Whether packets to the peer's own address are sent to it.
        var isDirect = false
    }

    /// One of WireGuard's peers.
    struct Peer: Sendable, Equatable {
        var publicKey: String
        /// Its link address, then the addresses of the nodes that are reached through it.
        var addresses: [IPv4Address]
    }

    private struct Link: Sendable {
        var reading: Reading
        var silence: Int
        var sessionAge = 0
        /// Whether the peer has ever answered an echo. Only answers count then, because they show that both directions work. Until then
        /// any packet does: its firewall may drop echoes.
        var answersEchoes = false
        /// The looks since the tunnel was up.
        var downtime = 0

        var isUp: Bool { reading.handshake != 0 && silence < Limits.silence && sessionAge < Limits.sessionAge }
    }

    let nodeID: String
    private(set) var map = SiteMap()
    /// The last endpoint at which each node answered or was found, by node ID.
    var endpoints: [String: String]
    /// The nodes of this node's network that the user has put into another site, and to which a tunnel has worked since.
    private(set) var switched: Set<String>
    private var own: SiteMap.Member?
    /// The members that this node has a tunnel to: those of other sites, and managers, which relay.
    private var members: [SiteMap.Member] = []
    /// The state of each tunnel, by the public key of its peer.
    private var links: [String: Link] = [:]

    init(nodeID: String, map: SiteMap, endpoints: [String: String] = [:], switched: Set<String> = []) {
        self.nodeID = nodeID
        self.endpoints = endpoints
        self.switched = switched
        follow(map)
    }

    /// Takes a new map. Members that WireGuard would refuse are left out, or none would be reached.
    mutating func follow(_ map: SiteMap) {
        self.map = map
        own = map[nodeID]
        var keys = Set([own?.end.tunnel.publicKey].compactMap(\.self))
        var addresses: Set<SiteAddress> = [SiteAddress(of: nodeID)]
        members = map.members.filter { member in
            guard let own, own.isManager || member.isManager || !isNear(member) else { return false }
            return WireGuardSettings.isKey(member.end.tunnel.publicKey)
                && keys.insert(member.end.tunnel.publicKey).inserted
                && addresses.insert(SiteAddress(of: member.nodeID)).inserted
        }
        links = links.filter { keys.contains($0.key) }
        switched.formIntersection(members.filter { $0.site != own?.site }.map(\.nodeID))
        let ids = Set(members.map(\.nodeID))
        endpoints = endpoints.filter { ids.contains($0.key) }
    }

    /// Takes WireGuard's counters, by public key.
    ///
    /// - Parameters:
    ///   - answers: the link addresses that have answered an echo since the last look.
    ///   - isRoutable: whether the host has a route to an address.
    /// - Returns: the endpoints to try next for tunnels that are down.
    mutating func look(
        _ readings: [String: Reading], answers: Set<IPv4Address> = [], isRoutable: (SocketAddress) -> Bool
    ) -> [(publicKey: String, endpoint: SocketAddress)] {
        var attempts: [(String, SocketAddress)] = []
        for member in members {
            let key = member.end.tunnel.publicKey
            let reading = readings[key] ?? Reading()
            // A tunnel that an earlier daemon has used stays in use until it is found silent.
            var link = links[key] ?? Link(reading: reading, silence: reading.isDirect ? 0 : Limits.silence)
            let hasAnswered = answers.contains(SiteAddress(of: member.nodeID).link)
            link.answersEchoes = link.answersEchoes || hasAnswered
            let isHeard = link.answersEchoes ? hasAnswered : reading.receivedBytes > link.reading.receivedBytes
            link.silence = isHeard ? 0 : link.silence + 1
            link.sessionAge = reading.handshake == link.reading.handshake ? link.sessionAge + 1 : 0
            link.reading = reading
            defer { links[key] = link }
            if link.isUp {
                link.downtime = 0
                endpoints[member.nodeID] = reading.endpoint?.description
                if isHeard, member.site != own?.site { switched.insert(member.nodeID) }
                continue
            }
            let (attempt, rest) = link.downtime.quotientAndRemainder(dividingBy: Limits.attempt)
            link.downtime += 1
            guard rest == 0 || reading.endpoint == nil else { continue }
            let known = candidates(for: member).filter(isRoutable)
            if !known.isEmpty, known[attempt % known.count] != reading.endpoint {
                attempts.append((key, known[attempt % known.count]))
            }
        }
        return attempts
    }

    /// The peers that WireGuard is to have, sorted by node ID.
    var peers: [Peer] {
        var carried: [String: [IPv4Address]] = [:]
        for member in members {
            carried[relay(to: member) ?? member.nodeID, default: []].append(SiteAddress(of: member.nodeID).node)
        }
        return members.map {
            Peer(
                publicKey: $0.end.tunnel.publicKey,
                addresses: [SiteAddress(of: $0.nodeID).link] + carried[$0.nodeID, default: []])
        }
    }

    /// The endpoints of the direct tunnels that are up, by node ID.
    var directLinks: [String: String] {
        members.reduce(into: [:]) { if isUp($1) { $0[$1.nodeID] = endpoints[$1.nodeID] } }
    }

    /// Whether all other managers are in other sites, and no tunnel to one of them is up.
    var isCutOff: Bool {
        members.contains(where: \.isManager) && !members.contains { $0.isManager && (isNear($0) || isUp($0)) }
    }

    /// What users should know about the paths, once it has lasted for a while.
    enum Flaw: Sendable {
        /// See `isCutOff`.
        case cutOff
        /// A node that the user has put into another site is still reached in clear text.
        case notEncrypted
        /// This manager reaches another one only through a third.
        case relayedManager
    }

    var flaw: Flaw? {
        if members.contains(where: { isNeighbour($0) && !isNear($0) && !switched.contains($0.nodeID) }) {
            return .notEncrypted
        }
        if isCutOff { return .cutOff }
        return own?.isManager == true && members.contains { $0.isManager && relay(to: $0) != nil }
            ? .relayedManager : nil
    }

    /// Where the managers of other sites may be.
    var managerEndpoints: [SocketAddress] { members.filter { $0.isManager && !isNear($0) }.flatMap(candidates) }

    var paths: SitePaths {
        var paths = SitePaths()
        (paths.site, paths.otherSenders) = (own?.site, map.otherSenders)
        paths.probing = map.probing
        guard let own else { return paths }
        for member in map.members where member.nodeID != nodeID {
            let isNeighbour = isNeighbour(member)
            let isPlain = isNeighbour && !switched.contains(member.nodeID)
            if !isPlain { paths.hasTunnels = true }
            for announced in [member.clusterHost, member.dataPath] {
                let address = isPlain ? member.end.localAddress ?? announced : SiteAddress(of: member.nodeID).node
                if address != announced { paths.detours[announced] = address }
            }
            if member.isManager, !isPlain {
                paths.publicManagers[SiteAddress(of: member.nodeID).node] = announcedHosts(of: member).first
            }
            if isNeighbour { paths.neighbours.insert(member.end.localAddress ?? member.dataPath) }
            if member.site != own.site { paths.distantNodes.insert(member.nodeID) }
        }
        return paths
    }

    /// Whether both nodes have an IPv4 address in one network.
    private func isNeighbour(_ member: SiteMap.Member) -> Bool {
        guard let own, member.end.network == own.end.network else { return false }
        return [own, member].allSatisfy { $0.end.localAddress != nil || !SiteAddress.contains($0.dataPath) }
    }

    private func isNear(_ member: SiteMap.Member) -> Bool { isNeighbour(member) && member.site == own?.site }

    private func isUp(_ member: SiteMap.Member) -> Bool { links[member.end.tunnel.publicKey]?.isUp == true }

    /// The ID of the manager through which a member is reached; nil if none is needed, or none can help.
    private func relay(to member: SiteMap.Member) -> String? {
        guard !isNear(member), !isUp(member) else { return nil }
        return members.first { $0.isManager && isUp($0) && $0.end.links?[member.nodeID] != nil }?.nodeID
    }

    /// Where a member's UDP port may be, the most likely place first.
    private func candidates(for member: SiteMap.Member) -> [SocketAddress] {
        let port = member.end.tunnel.port
        let local = member.end.localAddress ?? member.clusterHost
        // A manager of the member's own network sees its private address.
        let observed = map.members.filter { $0.end.network != member.end.network }.map { $0.end.links?[member.nodeID] }
        var found: [SocketAddress] = isNeighbour(member) ? [.ipv4(local, port)] : []
        found += ([endpoints[member.nodeID]] + observed).compactMap { $0.flatMap(SocketAddress.parse) }
        found += announcedHosts(of: member)
        var seen: Set<SocketAddress> = []
        return found.filter { address in
            if case .ipv4(let host, _) = address, SiteAddress.contains(host) { return false }
            return address.port ?? 0 > 0 && seen.insert(address).inserted
        }
    }

    /// The addresses that a node has announced for other sites, with the port of its tunnels.
    private func announcedHosts(of member: SiteMap.Member) -> [SocketAddress] {
        let (port, local) = (member.end.tunnel.port, member.end.localAddress ?? member.clusterHost)
        let hosts = member.end.hosts.prefix(SiteEnd.endpointLimit).compactMap {
            SocketAddress.parse($0.isIPv6 ? "[\($0)]:\(port)" : "\($0):\(port)")
        }
        return hosts + (local.isPublic ? [.ipv4(local, port)] : [])
    }
}
