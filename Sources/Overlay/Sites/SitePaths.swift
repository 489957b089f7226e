import Model
public import Platform

/// The addresses at which one node reaches the others, where these are not the announced ones.
public struct SitePaths: Sendable, Equatable {
    /// The node's own site. See `Node.site`.
    public internal(set) var site: String?
    /// Whether any node is reached through a tunnel.
    var hasTunnels = false
    /// The addresses to send to, by announced address.
    var detours: [IPv4Address: IPv4Address] = [:]
    /// The public addresses of managers, by their addresses in the tunnels.
    var publicManagers: [IPv4Address: SocketAddress] = [:]
    /// The IDs of the nodes of other sites.
    var distantNodes: Set<String> = []
    /// The addresses of the other nodes in this node's network. They may send without a tunnel, whatever their site is.
    var neighbours: Set<IPv4Address> = []
    /// See `SiteMap.otherSenders`.
    var otherSenders: [IPv4Address]?

    /// See `SiteMap.probing`.
    var probing: SiteMap.Probing?

    /// The paths of a cluster with one site.
    public init() {}

    /// The address to send to for a node's announced address.
    public func address(for announced: IPv4Address) -> IPv4Address { detours[announced] ?? announced }

    /// The same with a port.
    public func address(for announced: SocketAddress) -> SocketAddress {
        guard case .ipv4(let host, let port) = announced else { return announced }
        return .ipv4(address(for: host), port)
    }

    /// The public address of the manager at an address in the tunnels, with the same port; nil if it has none.
    public func publicAddress(behind tunnel: SocketAddress) -> SocketAddress? {
        guard case .ipv4(let host, let port) = tunnel else { return nil }
        return publicManagers[host]?.withPort(port)
    }

    /// Those of the endpoints that are in this node's site, or all if there is none.
    func nearest(_ endpoints: [Endpoint]) -> [Endpoint] {
        guard !distantNodes.isEmpty else { return endpoints }
        let near = endpoints.filter { !distantNodes.contains($0.nodeID) }
        return near.isEmpty ? endpoints : near
    }
}
