import CLinux
import Glibc
import Platform

/// The interfaces that connect a sandbox to bridges of the host. All calls block.
struct BridgeLegs: Sendable {
    /// One interface: a port of the bridge on the host, and its other end in the sandbox.
    struct Leg: Sendable, Equatable {
        var endpoint: BridgeEndpoint
        var bridge: String
        var port: String
        /// Set on the one with the default route.
        var gateway: IPv4Address?
        var ipv6Gateway: IPv6Address?
        var isIsolated: Bool
    }

    let namespace: NetworkNamespace
    let host: Place

    /// Makes the namespace and its legs, or finds them as they should be. Returns how much had to change.
    ///
    /// - Parameter former: ports that it had and is to lose.
    func reconcile(_ legs: [Leg], without former: [String] = []) throws -> Int {
        let isNew = try namespace.ensure()
        if isNew { try namespace.run { NamespaceSetting.prepareSandbox() } }
        var changes = isNew ? 1 : 0
        if legs.isEmpty && former.isEmpty { return changes }
        let (connected, mtus) = try connect(legs, without: former, isNew: isNew)
        changes += connected
        if !legs.isEmpty { changes += try settle(legs, mtus, hasLostLegs: !former.isEmpty) }
        return changes
    }

    /// On the host: a pair of interfaces for each leg, whose one end is a port of the bridge. Returns the bridges' MTUs as well.
    private func connect(_ legs: [Leg], without former: [String], isNew: Bool) throws -> (Int, [String: UInt32]) {
        let namespace = namespace
        return try host.run {
            let route = try RouteSession()
            var changes = 0
            var mtus: [String: UInt32] = [:]
            // The kernel takes its time to remove a namespace. Until then the legs of a container's former one have the names of these.
            for name in former + (isNew ? legs.map(\.port) : []) {
                guard let link = try route.link(named: name) else { continue }
                try route.perform([RouteSession.deleteLink(link)], ignoring: [ENODEV])
                changes += 1
            }
            let filtered = NamespaceSetting.bridgedPacketsAreFiltered
            let target = try namespace.descriptor()
            for leg in legs {
                guard let bridge = try route.link(named: leg.bridge) else {
                    throw OverlayError(.kernelRefused, "bridge \(leg.bridge) is gone")
                }
                mtus[leg.bridge] = bridge.mtu
                var link = try route.link(named: leg.port)
                if link == nil {
                    try route.perform(
                        RouteSession.createVeth(
                            .init(name: leg.port),
                            .init(
                                name: leg.endpoint.interface, mac: leg.endpoint.mac, namespace: target.rawValue),
                            mtu: bridge.mtu))
                    link = try route.link(named: leg.port)
                    changes += 1
                }
                guard let link else { throw OverlayError(.kernelRefused, "interface \(leg.port) is gone") }
                // Where bridged packets pass the hooks of IP, the rules for forwarded packets keep containers apart, and a packet
                // to a published port may have to leave by the port that it came from.
                let options = BridgePortOptions(isolated: leg.isIsolated && !filtered, hairpin: filtered)
                var requests = RouteSession.join(link, to: bridge, as: options)
                if link.mtu != bridge.mtu { requests.append(RouteSession.setMTU(link.index, bridge.mtu)) }
                try route.perform(requests)
                changes += requests.count
            }
            return (changes, mtus)
        }
    }

    /// Inside: addresses, and the default route if its interface is new or the former one has gone. Otherwise the container's routes stay.
    private func settle(_ legs: [Leg], _ mtus: [String: UInt32], hasLostLegs: Bool) throws -> Int {
        try namespace.run {
            let route = try RouteSession()
            let links = try route.links()
            let needsRoutes = try hasLostLegs && route.defaultRoutes().isEmpty
            var changes = 0
            for leg in legs {
                guard let link = links.first(where: { $0.name == leg.endpoint.interface }) else {
                    throw OverlayError(.kernelRefused, "interface \(leg.endpoint.interface) of a container is gone")
                }
                changes += try Segment.ensure(
                    link, has: leg.endpoint.address, and: leg.endpoint.options?.ipv4 ?? [],
                    mtu: mtus[leg.bridge] ?? link.mtu, gateway: leg.gateway, route)
                if let address = leg.endpoint.ipv6 {
                    try NamespaceSetting.allowIPv6(on: link.name)
                    changes += try route.ensure(link, has: address, gateway: leg.ipv6Gateway)
                }
                if let options = leg.endpoint.options {
                    if !options.ipv6.isEmpty { try NamespaceSetting.allowIPv6(on: link.name) }
                    try route.perform(options.ipv6.map { RouteSession.addAddress($0, to: link.index) })
                    for (path, value) in try options.sysctls(of: link.name) {
                        try Files.writeControl("/proc/sys/net/" + path, value)
                    }
                }
                guard needsRoutes else { continue }
                if let gateway = leg.gateway {
                    try route.perform(RouteSession.replaceDefaultRoute(via: gateway, on: link.index))
                    changes += 1
                }
                if let gateway = leg.ipv6Gateway, leg.endpoint.ipv6 != nil, try !route.hasForeignDefaultRoute(AF_INET6)
                {
                    try route.perform(RouteSession.replaceDefaultRoute(over: link.index, to: gateway))
                    changes += 1
                }
            }
            return changes
        }
    }
}
