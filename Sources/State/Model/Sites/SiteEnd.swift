public import Platform

/// A node's end of the WireGuard tunnels between sites, as the node announces it.
public struct SiteEnd: Codable, Sendable, Equatable {
    /// The most endpoints of one node.
    public static let endpointLimit = 8

    /// The key that the node keeps while it is a member, and its UDP port.
    public var tunnel: TunnelEnd
    /// The node's private network, named by the ID of the first node in it; nil for the network in which the cluster was created.
    public var network: String?
    /// Where the nodes of its site reach a node that announces its `SiteAddress`; nil on other nodes, and on those without IPv4.
    public var localAddress: IPv4Address?
    /// The public addresses at which other sites may reach the port.
    public var hosts: [AddressRange]
    /// The MTU of the host's uplink.
    public var mtu: UInt32
    /// On a manager, the nodes to which it has a direct tunnel, by ID, with the `IP:PORT` that their packets come from.
    public var links: [String: String]?

    public init(tunnel: TunnelEnd, network: String?, hosts: [AddressRange] = [], mtu: UInt32 = 1500) {
        self.tunnel = tunnel
        self.network = network
        self.hosts = hosts
        self.mtu = mtu
    }

    enum CodingKeys: String, CodingKey {
        case tunnel = "Tunnel"
        case network = "Network"
        case localAddress = "LocalAddr"
        case hosts = "Hosts"
        case mtu = "MTU"
        case links = "Links"
    }
}

extension Node {
    /// The node's site; nil for the first one. Nodes of one site reach each other without a tunnel.
    public var site: String? {
        guard let end = description.siteEnd else { return nil }
        let parts = [end.network, spec.labels?[Label.site.name]].compactMap(\.self).filter { !$0.isEmpty }
        return parts.isEmpty ? nil : parts.joined(separator: "/")
    }
}
