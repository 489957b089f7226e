import Model
public import Platform

/// A subnet that the host's own network uses: the cluster's subnets keep away from it.
public struct HostSubnet: Sendable, Hashable {
    public var prefix: IPv4Prefix
    /// The interface that it is reached through; nil for a name server.
    public var interface: String?

    /// More than a host has, unless it holds the routes of the internet. The largest subnets are kept.
    static let limit = 256
    /// Loopback, link-local and multicast addresses: no pool has them.
    private static let ignored = [
        IPv4Prefix(address: IPv4Address(127, 0, 0, 0), length: 8),
        IPv4Prefix(address: IPv4Address(169, 254, 0, 0), length: 16),
        IPv4Prefix(address: IPv4Address(224, 0, 0, 0), length: 3),
    ]

    /// Subnets of the calling thread's namespace, ordered.
    ///
    /// Default routes are left out, and so are the two halves of the address space that VPNs use instead of one. So is
    /// the interface that `NodeNetwork.removeHostLeg` removes.
    public static func all(nameServers: [IPv4Address]) throws -> [HostSubnet] {
        let route = try RouteSession()
        let names = Dictionary(try route.links().map { ($0.index, $0.name) }) { first, _ in first }
        let routed = try route.routes(ofAllTables: true).flatMap { entry -> [HostSubnet] in
            let interface = entry.link.flatMap { names[$0] } ?? "another host"
            // The gateway of an `onlink` route is in none of the host's subnets.
            let gateway = entry.gateway.map { IPv4Prefix(address: $0, length: 32) }
            return [entry.destination.network, gateway].compactMap(\.self).map {
                HostSubnet(prefix: $0, interface: interface)
            }
        }
        let addresses = try route.addresses().map {
            HostSubnet(prefix: $0.prefix.network, interface: names[$0.link])
        }
        let servers = nameServers.map { HostSubnet(prefix: IPv4Prefix(address: $0, length: 32)) }
        let own = (routed + addresses).filter {
            !($0.interface ?? "").hasPrefix(NodeNetworkConfiguration.ingressPrefix)
        }
        return distinct(own + servers)
    }

    /// Without those that lie within another one.
    static func distinct(_ subnets: [HostSubnet]) -> [HostSubnet] {
        var kept: [HostSubnet] = []
        // The sort is stable for equal prefixes: a route is named rather than an address.
        let bySize = subnets.enumerated().sorted {
            ($0.element.prefix.length, $0.element.prefix.first, $0.offset)
                < ($1.element.prefix.length, $1.element.prefix.first, $1.offset)
        }
        for (_, subnet) in bySize where subnet.prefix.length > 1 && kept.count < limit {
            guard !ignored.contains(where: { $0.contains(subnet.prefix) }),
                !kept.contains(where: { $0.prefix.contains(subnet.prefix) })
            else { continue }
            kept.append(subnet)
        }
        return kept.sorted { $0.prefix < $1.prefix }
    }

    /// The subnet that a new gateway bridge gets in the calling thread's namespace.
    ///
    /// - Parameter others: subnets that it keeps away from, beside those of the host.
    /// - Throws: `OverlayError` where the host uses the whole pool itself.
    public static func free(
        in pool: SubnetPool, avoiding others: [IPv4Prefix] = [], nameServers: [IPv4Address]
    ) throws -> IPv4Prefix {
        let own = try all(nameServers: nameServers)
        var free = pool
        if let subnet = try? free.allocate(avoiding: own.map(\.prefix) + others) { return subnet }
        let examples = own.filter { $0.prefix.overlaps(pool.base) }.prefix(3).map { "\($0)" }
        throw OverlayError(
            .subnetsExhausted,
            "no free /\(pool.subnetLength) in \(pool.base) for the bridge that connects containers to this host"
                + (examples.isEmpty ? "" : " (in use: \(examples.joined(separator: "; ")))")
                + ". Set gateway-pool in clusterd.conf to a range that the host does not use, and restart clusterd")
    }

    /// Conflicts of networks in use with the host's own: one sentence for each network.
    ///
    /// They keep their addresses. The conflict came later, or somebody chose the subnet.
    static func conflicts(
        of networks: [OverlayNetwork], gateway: IPv4Prefix, on bridge: String, with subnets: [HostSubnet]
    ) -> [String] {
        var problems = networks.compactMap { network -> String? in
            guard let own = subnets.first(where: { $0.prefix.overlaps(network.subnet) }) else { return nil }
            let effect =
                own.interface == nil
                ? "so its containers cannot query it directly; names are still resolved"
                : "so its containers cannot reach that"
            return "network \(network.name) (\(network.subnet)) overlaps \(own), \(effect)"
        }
        if let own = subnets.first(where: { $0.interface != bridge && $0.prefix.overlaps(gateway) }) {
            problems.append(
                "the bridge \(bridge) (\(gateway.network)) overlaps \(own). Set gateway-pool in clusterd.conf and reboot"
            )
        }
        return problems
    }
}

extension HostSubnet: CustomStringConvertible {
    public var description: String {
        interface.map { "\(prefix), which the host reaches through \($0)" }
            ?? "the host's name server \(prefix.address)"
    }
}
