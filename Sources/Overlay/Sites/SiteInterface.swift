import Glibc
import Model
import Platform

/// The WireGuard interface of the tunnels between sites, in the host's namespace. All calls block.
struct SiteInterface: Sendable {
    static let prefix = "mst-"
    /// Keeps the way through a NAT open while the daemon is stopped.
    private static let keepaliveSeconds = 25

    let name: String
    let table: String
    let address: SiteAddress
    let host: Place
    /// Where `wireguard-go` runs; nil for where the daemon does.
    let cgroup: String?

    /// Creates or repairs the interface with its rules, addresses and route. Returns whether it is a new one.
    func ensure(_ rules: SiteRules, port: UInt16, mtu: UInt32, isInKernel: Bool) throws -> Bool {
        try host.run {
            // The rules come first, so that no packet meets the interface without them.
            _ = try PacketFilter().ensure(rules.filterTable)
            let route = try RouteSession()
            var present = try route.link(named: name)
            // Its start has failed, or somebody has set it down.
            if let stopped = present, !stopped.isUp {
                try route.perform([RouteSession.deleteLink(stopped)], ignoring: [ENODEV])
                present = nil
            }
            let link = try present ?? WireGuard.create(name, port: port, isInKernel: isInKernel, cgroup: cgroup)
            // A relayed packet leaves by the interface on which it came.
            try NamespaceSetting.set("ipv4/conf/\(name)/send_redirects", "0")
            try NamespaceSetting.set("ipv4/conf/\(name)/forwarding", "1")
            try? NamespaceSetting.set("ipv6/conf/\(name)/disable_ipv6", "1")
            // The first address is the source of packets.
            _ = try Segment.ensure(
                link, has: IPv4Prefix(address: address.node, length: 32),
                and: [IPv4Prefix(address: address.link, length: 32)], mtu: mtu, route)
            let way = Route(destination: SiteAddress.range, gateway: nil, link: link.index)
            if try !route.routes().contains(way) { try route.perform(RouteSession.replaceRoute(way)) }
            _ = try OtherFirewalls.admit([name])
            return present == nil
        }
    }

    /// Makes these WireGuard's peers. Each keeps its endpoint and its session.
    func configure(privateKey: String, port: UInt16, peers: [SiteLinks.Peer]) throws {
        let sections = peers.map { peer in
            """
            [Peer]
            PublicKey = \(peer.publicKey)
            AllowedIPs = \(peer.addresses.map { "\($0)/32" }.joined(separator: ", "))
            PersistentKeepalive = \(Self.keepaliveSeconds)

            """
        }
        let text = "[Interface]\nPrivateKey = \(privateKey)\nListenPort = \(port)\n" + sections.joined()
        try host.run { _ = try WireGuard.wg(["syncconf", name, "/dev/stdin"], input: text) }
    }

    func set(_ endpoints: [(publicKey: String, endpoint: SocketAddress)]) throws {
        guard !endpoints.isEmpty else { return }
        let arguments = ["set", name] + endpoints.flatMap { ["peer", $0.publicKey, "endpoint", "\($0.endpoint)"] }
        try host.run { _ = try WireGuard.wg(arguments) }
    }

    /// The counters of all peers, by public key.
    func readings() throws -> [String: SiteLinks.Reading] {
        Self.readings(in: try host.run { try WireGuard.wg(["show", name, "dump"]) })
    }

    /// Reads the output of `wg show NAME dump`. Lines that describe no peer are left out.
    static func readings(in dump: String) -> [String: SiteLinks.Reading] {
        var readings: [String: SiteLinks.Reading] = [:]
        for fields in dump.lines.map({ $0.split(byte: "\t") }) where fields.count == 8 {
            guard let handshake = Int64(fields[4]), let received = UInt64(fields[5]) else { continue }
            let addresses = fields[3].split(byte: ",").compactMap { IPv4Prefix($0)?.address.value }
            readings[String(fields[0])] = SiteLinks.Reading(
                endpoint: SocketAddress.parse(String(fields[2]))?.unmapped, handshake: handshake,
                receivedBytes: received,
                // The two addresses of a node differ only in their first byte.
                isDirect: Set(addresses.map { $0 << 8 }).count < addresses.count)
        }
        return readings
    }

    /// A socket for echoes to link addresses. A peer's kernel answers them, also while its daemon is stopped.
    func openEchoSocket() throws -> EchoSocket { try host.run { try EchoSocket(from: address.link) } }

    /// Deletes the interface and its rules, if they exist.
    func remove() throws {
        let wasThere = try host.run { () throws -> Bool in
            let route = try RouteSession()
            let link = try route.link(named: name)
            guard try link != nil || PacketFilter().has(table) else { return false }
            if let link { try route.perform([RouteSession.deleteLink(link)], ignoring: [ENODEV]) }
            try OtherFirewalls.withdraw([name])
            try PacketFilter().remove(table)
            return true
        }
        if wasThere { try WireGuard.cleanUp(after: name, in: cgroup) }
    }
}
