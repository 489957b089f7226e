import Platform

/// The bridge table that binds each port to the addresses of its sandbox, so that an address identifies a container. Pure.
///
/// Only ARP and IP pass. Frames with a VLAN tag would miss the IP hooks.
struct AddressCheck {
    private typealias Rule = FilterTable.Rule

    /// The addresses of the sandboxes, by the names of their ports.
    var tenants: [String: IPv4Address]
    var subnets: SubnetPair?

    /// - Parameters:
    ///   - fromSandbox: selects the frames whose source is checked.
    ///   - toSandbox: selects the frames whose destination is checked. A container also accepts packets for its addresses on
    ///     other networks, which this network's rules do not know.
    func table(named name: String, fromSandbox: [FilterExpression], toSandbox: [FilterExpression]? = nil) -> FilterTable
    {
        var table = FilterTable(family: .bridge, name: name, chains: [.init("sent", Self.sourceRules), advertisements])
        table.sets = [set(.ipv4) { $0.bytes }, set(.ipv6) { subnets?.address(like: $0).bytes }]
        let priority = FilterTable.Priority.raw
        table.chains.append(
            .init("prerouting", .filter, .prerouting, priority: priority, [.when(fromSandbox, then: .goto("sent"))]))
        if let toSandbox {
            table.chains.append(.init("received", Self.destinationRules))
            table.chains.append(
                .init("forward", .filter, .forward, priority: priority, [.when(toSandbox, then: .goto("received"))]))
        }
        return table
    }

    /// A sandbox advertises only its own IPv6 address. This is no set, because `nft` could not load such a lookup from a saved ruleset.
    private var advertisements: FilterTable.Chain {
        let advertised = PacketField.header(.transport, offset: 8, length: 16)
        let own = tenants.sorted { $0.key < $1.key }.compactMap { port, tenant in
            subnets.map { Rule.when(.input(port), advertised.equals($0.address(like: tenant).bytes), then: .return) }
        }
        return .init("advertisements", own + [.when(then: .drop)])
    }

    private func set(_ part: FilterTable.KeySet.Part, _ address: (IPv4Address) -> [UInt8]?) -> FilterTable.KeySet {
        let keys = tenants.sorted { $0.key < $1.key }.compactMap { port, tenant in
            address(tenant).map {
                Array(
                    [[FilterExpression].interfaceName(port), MACAddress(derivedFrom: tenant).bytes, [0, 0], $0].joined()
                )
            }
        }
        return .init(name: "tenants-\(part)", parts: [.interface, .mac, part], keys: keys)
    }

    private static let etherType = PacketField.header(.link, offset: 12, length: 2)
    private static let isIPv4 = etherType.equals([0x08, 0x00])
    private static let isARP = etherType.equals([0x08, 0x06])
    private static let isIPv6 = etherType.equals([0x86, 0xdd])

    private static var sourceRules: [Rule] {
        let (port, mac) = (FilterExpression.MetaKey.inputInterfaceName, PacketField.header(.link, offset: 6, length: 6))
        let (arpMAC, arpAddress) = (
            PacketField.header(.network, offset: 8, length: 6), PacketField.header(.network, offset: 14, length: 4)
        )
        return [
            .when(isIPv4, tenant(.ipv4, port, mac, .source(.ipv4)), then: .accept),
            .when(isARP, tenant(.ipv4, port, mac, arpAddress), tenant(.ipv4, port, arpMAC, arpAddress), then: .accept),
            .when(isIPv6, .isNeighbourAdvertisement, then: .jump("advertisements")),
            .when(isIPv6, tenant(.ipv6, port, mac, .source(.ipv6)), then: .accept),
            .when(then: .drop),
        ]
    }

    private static var destinationRules: [Rule] {
        let (port, mac) = (
            FilterExpression.MetaKey.outputInterfaceName, PacketField.header(.link, offset: 0, length: 6)
        )
        return [
            .when(isIPv4, tenant(.ipv4, port, mac, .destination(.ipv4)), then: .accept),
            .when(isIPv6, tenant(.ipv6, port, mac, .destination(.ipv6)), then: .accept),
            .when(isARP, then: .accept), .when(isIPv6, .isNeighbourSolicitation, then: .accept),
            .when(then: .drop),
        ]
    }

    private static func tenant(
        _ part: FilterTable.KeySet.Part, _ port: FilterExpression.MetaKey, _ mac: PacketField, _ address: PacketField
    ) -> [FilterExpression] {
        [
            .meta(port, into: 8), mac.load(into: 12), address.load(into: 14),
            .member(of: "tenants-\(part)", register: 8, isMember: true),
        ]
    }
}
