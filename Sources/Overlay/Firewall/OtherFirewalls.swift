import Platform

/// Rules that let containers through the host's other firewalls. Each bridge has two in every chain that would drop its packets.
///
/// These functions work in the network namespace of the calling thread.
enum OtherFirewalls {
    /// Adds the rules that are missing.
    ///
    /// - Parameter ipv6: those of the bridges that carry IPv6 as well.
    /// - Returns: the chains that had to be changed, and why others could not be.
    static func admit(_ bridges: [String], ipv6: [String] = []) throws -> (changed: [String], problems: [String]) {
        guard !bridges.isEmpty else { return ([], []) }
        let own = NodeNetworkConfiguration.tablePrefix
        let filter = try PacketFilter()
        var nftables = try filter.admit(bridges.flatMap(rules), for: bridges, besides: own)
        if !ipv6.isEmpty {
            let more = try filter.admit(ipv6.flatMap(rules), for: ipv6, besides: own, in: .ipv6)
            nftables = (nftables.changed + more.changed, nftables.problems + more.problems)
        }
        let legacy = try LegacyFirewall.admit(bridges)
        return (
            nftables.changed + (legacy.changed ? ["iptables-legacy FORWARD"] : []),
            nftables.problems + legacy.problems
        )
    }

    /// Whether one of them decides on the IPv4 packets that the host itself gets or sends.
    static func filterOwnPackets() throws -> Bool {
        try LegacyFirewall.isInUse || PacketFilter().hasForeignHostRules(besides: NodeNetworkConfiguration.tablePrefix)
    }

    /// Removes the rules.
    static func withdraw(_ bridges: [String]) throws {
        try PacketFilter().withdraw(Set(bridges.flatMap(rules).compactMap(\.comment)))
        for bridge in bridges { try LegacyFirewall.withdraw(bridge) }
    }

    private static func rules(for bridge: String) -> [FilterTable.Rule] {
        [
            .init(.input(bridge) + [.counter, .verdict(.accept)], comment: "martlet: from \(bridge)"),
            .init(.output(bridge) + [.counter, .verdict(.accept)], comment: "martlet: to \(bridge)"),
        ]
    }
}
