import CLinux
import Glibc
import Platform

/// One task's network namespace: a leg on each of its networks, and one on the gateway bridge.
struct Sandbox: Sendable {
    /// The leg on the gateway bridge, inside the sandbox.
    static let gatewayInterface = "gw0"

    let taskID: String
    let namespace: NetworkNamespace
    let host: Place
    /// Whether the namespace is made by somebody else, who has interfaces of his own in it.
    var isShared: Bool { NodeNetworkConfiguration.container(ofSandbox: taskID) != nil }

    /// A place on one network.
    struct Leg: Sendable, Equatable {
        var networkID: String
        /// The task's address with the network's prefix length.
        var address: IPv4Prefix
        /// Nil on networks that have IPv4 only.
        var ipv6: IPv6Prefix?
        /// Nil: the network was not described to this process yet; what is there is right, and new legs are as their bridge.
        var mtu: UInt32?
    }

    /// A place on the gateway bridge.
    struct GatewayLeg: Sendable, Equatable {
        var bridge: String
        /// The task's own address there.
        var address: IPv4Prefix
        /// The bridge's address: the default route.
        var gateway: IPv4Address
        var mtu: UInt32
        /// Set for a task that reaches the outside by IPv6 too.
        var subnets: SubnetPair?
    }

    /// The present content of the namespace.
    private struct Observation: Sendable {
        var links: [Link]
        var addresses: [LinkAddress]

        func link(with mac: MACAddress) -> Link? { links.first { $0.mac == mac && $0.kind == "veth" } }
    }

    /// Makes the namespace and all its legs, or finds them as they should be. Returns how much had to change, and whether
    /// the namespace was made just now.
    ///
    /// - Parameter segment: the segment of a network by its id.
    func reconcile(
        _ legs: [Leg], gateway: GatewayLeg?, segment: (String) throws -> Segment
    ) throws -> (changes: Int, isNew: Bool) {
        guard !isShared || namespace.exists else {
            throw OverlayError(.unknownSandbox, "the network namespace \(namespace.path) is gone")
        }
        let isNew = try namespace.ensure()
        var changes = isNew ? 1 : 0
        let observed = try namespace.run { () throws -> Observation in
            if isNew { NamespaceSetting.prepareSandbox() }
            let route = try RouteSession()
            return Observation(links: try route.links(), addresses: try route.addresses())
        }
        var names = Set(observed.links.map(\.name))
        for leg in legs {
            let present = observed.link(with: MACAddress(derivedFrom: leg.address.address))
            changes += try ensure(leg, in: segment(leg.networkID), present: present, names: &names)
        }
        if let gateway {
            let present = observed.links.first { $0.name == Self.gatewayInterface }
            changes += try ensure(gateway, present: present)
        }
        return (try changes + settle(legs, gateway), isNew)
    }

    /// One look into the namespace: whether its interfaces, addresses and rules are as they were made. The other ends of the pairs
    /// are looked at with the bridges.
    func isIntact(_ legs: [Leg], gateway: GatewayLeg?, _ seals: [PacketFilter.Seal]) throws -> Bool {
        guard namespace.exists else { return false }
        return try namespace.run {
            let route = try RouteSession()
            let links = try route.links().filter { $0.kind == "veth" && Self.isLeg($0.name) }
            let addresses = try route.addresses()
            let ipv6Addresses = legs.contains { $0.ipv6 != nil } ? try route.ipv6Addresses() : []
            func isRight(_ link: Link?, _ address: IPv4Prefix, mtu: UInt32?) -> Bool {
                guard let link, link.isUp, link.mtu == mtu ?? link.mtu else { return false }
                return addresses.filter { $0.link == link.index }.map(\.prefix) == [address]
            }
            guard isShared || links.count == legs.count + (gateway == nil ? 0 : 1) else { return false }
            for leg in legs {
                let mac = MACAddress(derivedFrom: leg.address.address)
                let link = links.first { $0.mac == mac }
                guard isRight(link, leg.address, mtu: leg.mtu) else { return false }
                guard let ipv6 = leg.ipv6 else { continue }
                guard ipv6Addresses.contains(where: { $0.link == link?.index && $0.prefix == ipv6 }) else {
                    return false
                }
            }
            if let gateway {
                let outward = links.first { $0.name == Self.gatewayInterface }
                guard isRight(outward, gateway.address, mtu: gateway.mtu) else { return false }
            }
            return try seals.isEmpty || PacketFilter().holds(seals)
        }
    }

    /// Makes the pair between a segment and the sandbox unless both its ends are there.
    private func ensure(
        _ leg: Leg, in segment: Segment, present: Link?, names: inout Set<String>
    ) throws -> Int {
        let port = NodeNetworkConfiguration.overlayPort(taskID)
        let mac = MACAddress(derivedFrom: leg.address.address)
        guard segment.namespace.exists else {
            throw OverlayError(.unknownNetwork, "network \(leg.networkID) is not on this node")
        }
        var interface = present?.name ?? ""
        if present == nil {
            var number = 0
            while names.contains("eth\(number)") { number += 1 }
            interface = "eth\(number)"
            names.insert(interface)
        }
        let namespace = namespace
        let name = interface
        return try segment.namespace.run {
            let route = try RouteSession()
            guard let bridge = try route.link(named: Segment.bridge) else {
                throw OverlayError(.kernelRefused, "the bridge of network \(leg.networkID) is gone")
            }
            var link = try route.link(named: port)
            var changes = 0
            if link == nil || present == nil {
                if let leftover = link { try route.perform(RouteSession.deleteLink(leftover)) }
                if present != nil { try Self.delete(name, in: namespace) }
                let target = try namespace.descriptor()
                try route.perform(
                    RouteSession.createVeth(
                        .init(name: port), .init(name: name, mac: mac, namespace: target.rawValue),
                        mtu: leg.mtu ?? bridge.mtu))
                link = try route.link(named: port)
                changes += 1
            }
            guard let link else { throw OverlayError(.kernelRefused, "interface \(port) is gone") }
            let requests = RouteSession.join(link, to: bridge, as: Segment.portOptions)
            // Set again where it is there already: cheaper than to look.
            let entry = ForwardingEntry(link: link.index, mac: mac, destination: nil, state: UInt16(NUD_NOARP))
            try route.perform(requests + [RouteSession.replaceForwardingEntry(entry)])
            return changes + (changes == 0 ? requests.count : 0)
        }
    }

    private func ensure(_ gateway: GatewayLeg, present: Link?) throws -> Int {
        let port = NodeNetworkConfiguration.gatewayPort(taskID)
        let namespace = namespace
        return try host.run {
            let route = try RouteSession()
            guard let bridge = try route.link(named: gateway.bridge) else {
                throw OverlayError(.kernelRefused, "gateway bridge \(gateway.bridge) is gone")
            }
            var link = try route.link(named: port)
            var changes = 0
            if link == nil || present == nil {
                if let leftover = link { try route.perform(RouteSession.deleteLink(leftover)) }
                if present != nil { try Self.delete(Self.gatewayInterface, in: namespace) }
                let target = try namespace.descriptor()
                try route.perform(
                    RouteSession.createVeth(
                        .init(name: port),
                        .init(
                            name: Self.gatewayInterface, mac: MACAddress(derivedFrom: gateway.address.address),
                            namespace: target.rawValue), mtu: gateway.mtu))
                link = try route.link(named: port)
                changes += 1
            }
            guard let link else { throw OverlayError(.kernelRefused, "interface \(port) is gone") }
            try route.ensure(link, isIn: .gatewayPorts)
            let address = "\(gateway.address.address)"
            if link.alias != address { try route.perform(RouteSession.setAlias(link.index, address)) }
            let requests = RouteSession.join(link, to: bridge, as: GatewayBridge.portOptions)
            try route.perform(requests)
            return changes + (changes == 0 ? requests.count : 0)
        }
    }

    /// Inside the sandbox: addresses, MTUs, the first default route; interfaces of networks it has left are deleted.
    private func settle(_ legs: [Leg], _ gateway: GatewayLeg?) throws -> Int {
        try namespace.run {
            let route = try RouteSession()
            let links = try route.links()
            var changes = 0
            var kept: Set<Int32> = []
            for leg in legs {
                let mac = MACAddress(derivedFrom: leg.address.address)
                guard let link = links.first(where: { $0.mac == mac && $0.kind == "veth" }) else { continue }
                kept.insert(link.index)
                changes += try Segment.ensure(link, has: leg.address, mtu: leg.mtu ?? link.mtu, route)
                if let ipv6 = leg.ipv6 {
                    try NamespaceSetting.allowIPv6(on: link.name)
                    changes += try route.ensure(link, has: ipv6)
                }
            }
            let outward = links.first { $0.name == Self.gatewayInterface }
            if let gateway, let outward {
                kept.insert(outward.index)
                // In a shared namespace, the other route may be that of a bridge network that the container is leaving.
                let hasOwnRoute = try !isShared && route.defaultRoutes().contains { $0.link != outward.index }
                changes += try Segment.ensure(
                    outward, has: gateway.address, mtu: gateway.mtu, gateway: hasOwnRoute ? nil : gateway.gateway, route
                )
                if let subnets = gateway.subnets {
                    try NamespaceSetting.allowIPv6(on: outward.name)
                    changes += try route.ensure(
                        outward, has: subnets.prefix(like: gateway.address.address),
                        gateway: hasOwnRoute ? nil : subnets.address(like: gateway.gateway))
                }
            }
            // Only what looks like a leg: a container may make interfaces of its own, such as a daemon's inside it.
            let orphans = links.filter {
                $0.kind == "veth" && !kept.contains($0.index)
                    && (isShared ? $0.name == Self.gatewayInterface : Self.isLeg($0.name))
            }
            try route.perform(orphans.map(RouteSession.deleteLink), ignoring: [ENODEV])
            return changes + orphans.count
        }
    }

    /// The names of its interfaces, by network.
    func interfaces(of legs: [NodeNetwork.AttachedSandbox.Attachment]) throws -> [String: String] {
        let links = try namespace.run { try RouteSession().links() }
        let names = legs.compactMap { leg in
            links.first { $0.mac == MACAddress(derivedFrom: leg.address.address) }.map { (leg.networkID, $0.name) }
        }
        return Dictionary(names) { first, _ in first }
    }

    static func isLeg(_ name: String) -> Bool {
        name == gatewayInterface || name.hasPrefix("eth") && name.dropFirst(3).allSatisfy(\.isNumber)
    }

    private static func delete(_ name: String, in namespace: NetworkNamespace) throws {
        try namespace.run {
            let route = try RouteSession()
            if let link = try route.link(named: name) { try route.perform(RouteSession.deleteLink(link)) }
        }
    }

    /// The sandbox's address on the gateway bridge. The alias of its port says it, because the container can change its own interface.
    func gatewayAddress() throws -> IPv4Address? {
        let port = NodeNetworkConfiguration.gatewayPort(taskID)
        guard let link = try host.run({ try RouteSession().link(named: port) }) else { return nil }
        if let address = link.alias.flatMap({ IPv4Address($0) }) { return address }
        // A sandbox from before 0.3.0 has no alias for as long as its container runs.
        return try namespace.run {
            let route = try RouteSession()
            guard let link = try route.link(named: Self.gatewayInterface) else { return nil }
            return try route.addresses().first { $0.link == link.index }?.prefix.address
        }
    }

    /// Whether the kernel loads a table. It is removed again.
    func supports(_ table: FilterTable) throws -> Bool {
        try namespace.run {
            guard (try? PacketFilter().ensure(table)) != nil else { return false }
            try PacketFilter().remove(table.name)
            return true
        }
    }

    /// Makes a table be exactly this. Returns whether it had to change.
    func ensure(_ table: FilterTable) throws -> Bool {
        try namespace.run { try PacketFilter().ensure(table) }
    }

    /// Makes the services' rules be these. Returns whether they had to change.
    ///
    /// - Parameters:
    ///   - isKnown: this process made the rules that are there, and knows that these are others.
    ///   - isFirst: it has not made any there yet.
    func ensure(
        _ rules: FilterTable, sealed seal: PacketFilter.Seal? = nil, isKnown: Bool, isFirst: Bool
    ) throws -> Bool {
        try namespace.run {
            let filter = try PacketFilter()
            var changed = true
            if isKnown {
                try filter.replace(rules, sealed: seal)
            } else {
                changed = try filter.ensure(rules, sealed: seal)
            }
            if isFirst { NamespaceSetting.prepareTracking() }
            return changed
        }
    }
}
