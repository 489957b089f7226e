import Glibc
import Platform

/// A network's bridge in the host's namespace. All calls block, and run there.
enum HostBridge {
    /// Where no route leads outside.
    private static let usualMTU: UInt32 = 1500

    /// Makes the bridge, or finds it as it should be. Returns how much had to change.
    ///
    /// - Parameter mayExist: an interface of that name is this network's.
    static func ensure(_ network: BridgeNetwork, mayExist: Bool) throws -> Int {
        let route = try RouteSession()
        let name = network.bridge
        let link = try route.link(named: name)
        if link != nil && !mayExist {
            throw OverlayError(.interfaceTaken, "this host already has an interface \(name)")
        }
        do { return try ensure(network, link, route) } catch {
            // Nobody would know of it, and its subnet would stay taken.
            if !mayExist { try? GatewayBridge.removeInterfaces([name]) }
            throw error
        }
    }

    private static func ensure(_ network: BridgeNetwork, _ present: Link?, _ route: RouteSession) throws -> Int {
        let name = network.bridge
        var link = present
        let mtu = try network.mtu ?? outwardMTU(route)
        var changes = 0
        if link == nil {
            try route.perform(
                RouteSession.createBridge(name, mac: MACAddress(derivedFrom: network.gateway.address), mtu: mtu))
            link = try route.link(named: name)
            changes += 1
            if let link { try route.perform(RouteSession.setAlias(link.index, Forwarding.mark + "network")) }
        }
        guard let link else { throw OverlayError(.kernelRefused, "bridge \(name) is gone") }
        try route.ensure(link, isIn: .containerBridges)
        NamespaceSetting.ignoreRouters(on: name)
        changes += try Segment.ensure(link, has: network.gateway, mtu: mtu, route)
        if !network.isInternal { try Forwarding.ipv4.enable(for: link, route) }
        if let gateway = network.ipv6Gateway {
            try NamespaceSetting.checkIPv6()
            try NamespaceSetting.allowIPv6(on: name)
            changes += try route.ensure(link, has: gateway)
            if !network.isInternal { try Forwarding.ipv6.enable(for: link, route) }
        }
        // A connection to 127.0.0.1 on this host is translated to go out here; BridgeRules keep others from using it.
        try NamespaceSetting.set("ipv4/conf/\(name)/route_localnet", "1")
        return changes
    }

    /// The smallest MTU of the interfaces with a default route.
    private static func outwardMTU(_ route: RouteSession) throws -> UInt32 {
        let ways = Set(try route.routes().filter { $0.destination.length == 0 }.compactMap(\.link))
        let smallest = try route.links().filter { ways.contains($0.index) }.map(\.mtu).min()
        return max(smallest ?? usualMTU, Underlay.smallestMTU)
    }

    /// Deletes the ports of containers that are no more.
    static func removePorts(of bridges: Set<String>, except kept: Set<String>) throws {
        let route = try RouteSession()
        let links = try route.links()
        let indices = Set(links.filter { bridges.contains($0.name) }.map(\.index))
        let strays = links.filter { link in
            link.master.map(indices.contains) == true && link.name.hasPrefix(BridgeConfiguration.portPrefix)
                && !kept.contains(link.name)
        }
        try route.perform(strays.map(RouteSession.deleteLink), ignoring: [ENODEV])
    }
}
