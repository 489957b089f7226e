import CLinux
import Glibc
import Platform

/// The node's own bridge: every sandbox has a leg on it, which is its default route, its way out and the way in for
/// published ports of tasks on this node.
struct GatewayBridge: Sendable {
    /// The bridge's address within its subnet.
    let address: IPv4Prefix
    let mtu: UInt32
    /// Whether its packets pass the IP hooks. The value is created in the host's namespace.
    let isFiltered = NamespaceSetting.bridgedPacketsAreFiltered

    /// Its subnet with the IPv6 subnet that tasks on networks with IPv6 use. That is the same on all nodes, and never leaves one.
    var subnets: SubnetPair { SubnetPair(address.network, Self.ipv6Subnet) }

    private static let ipv6Subnet = IPv6Prefix(address: IPv6Address("fd6d:6172:746c::") ?? .any, length: 64)

    /// Gives the bridge its IPv6 address, and has the host forward IPv6. Runs in the host's namespace.
    func enableIPv6(_ name: String) throws {
        let route = try RouteSession()
        guard let link = try route.link(named: name) else {
            throw OverlayError(.kernelRefused, "bridge \(name) is gone")
        }
        try NamespaceSetting.allowIPv6(on: name)
        _ = try route.ensure(link, has: subnets.prefix(like: address.address))
        try Forwarding.ipv6.enable(for: link, route)
    }

    /// Makes the bridge, or finds the one that an earlier process made and keeps its subnet. Runs in the host's namespace.
    ///
    /// - Parameters:
    ///   - pool: where a new bridge's subnet comes from.
    ///   - others: subnets that a new bridge keeps away from, beside those of the host.
    static func ensure(
        _ name: String, pool: SubnetPool, avoiding others: [IPv4Prefix], nameServers: [IPv4Address],
        underlay: IPv4Address
    ) throws -> (bridge: GatewayBridge, changes: Int) {
        let route = try RouteSession()
        let mtu = try Underlay(from: underlay, to: []).mtu + Underlay.overhead
        var changes = 0
        var link = try route.link(named: name)
        let addresses = try route.addresses()
        let held = addresses.first { $0.link == link?.index }?.prefix
        let address: IPv4Prefix
        if let held {
            address = held
        } else {
            let subnet = try HostSubnet.free(in: pool, avoiding: others, nameServers: nameServers)
            address = IPv4Prefix(address: subnet.first.advanced(by: 1), length: subnet.length)
        }
        if link == nil {
            try route.perform(
                RouteSession.createBridge(name, mac: MACAddress(derivedFrom: address.address), mtu: mtu))
            link = try route.link(named: name)
            changes += 1
        }
        guard let link else { throw OverlayError(.kernelRefused, "bridge \(name) is gone") }
        try route.ensure(link, isIn: .containerBridges)
        NamespaceSetting.ignoreRouters(on: name)
        changes += try Segment.ensure(link, has: address, mtu: mtu, route)
        try Forwarding.ipv4.enable(for: link, route)
        // A connection to 127.0.0.1 on this host is translated to go out here; HostRules keeps others from using it.
        try NamespaceSetting.set("ipv4/conf/\(name)/route_localnet", "1")
        changes += try ensurePorts(of: link, route)
        return (GatewayBridge(address: address, mtu: mtu), changes)
    }

    /// How the ports keep sandboxes apart from each other.
    ///
    /// Without br_netfilter the bridge itself does. With it, a packet for a published port is translated while still on
    /// the bridge and must go out of another port, or of the same one; the rules for forwarded packets keep them apart.
    static var portOptions: BridgePortOptions {
        let filtered = NamespaceSetting.bridgedPacketsAreFiltered
        return BridgePortOptions(isolated: !filtered, hairpin: filtered)
    }

    private static func ensurePorts(of bridge: Link, _ route: RouteSession) throws -> Int {
        let options = portOptions
        let requests = try route.links()
            .filter { $0.master == bridge.index && !options.isSatisfied(by: $0.port) }
            .map { RouteSession.setPort($0.index, options) }
        try route.perform(requests, ignoring: [ENODEV])
        return requests.count
    }

    /// Deletes the ports of tasks that have no sandbox here any more. Returns how many. Runs in the host's namespace.
    static func removePorts(of name: String, except kept: Set<String>) throws -> Int {
        let route = try RouteSession()
        guard let bridge = try route.link(named: name) else { return 0 }
        let orphans = try route.links().filter { $0.master == bridge.index && !kept.contains($0.name) }
        try route.perform(orphans.map(RouteSession.deleteLink), ignoring: [ENODEV])
        return orphans.count
    }

    /// The interfaces of the host's namespace that are this node's, and their removal when the node leaves the cluster.
    static func removeInterfaces(_ names: [String]) throws {
        let route = try RouteSession()
        for name in names {
            guard let link = try route.link(named: name) else { continue }
            try route.perform([RouteSession.deleteLink(link)], ignoring: [ENODEV])
            try Forwarding.restore(after: link, route)
        }
    }
}
