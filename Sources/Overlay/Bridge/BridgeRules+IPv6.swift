import Model
import Platform

/// The nftables of IPv6. A port that is published on all addresses can be reached over IPv6 too if its container has an IPv6
/// address.
extension BridgeRules {
    var ipv6Networks: [BridgeNetwork] { networks.filter { $0.ipv6Gateway != nil } }

    /// Nil if no network has IPv6.
    var ipv6Table: FilterTable? {
        let networks = ipv6Networks
        if networks.isEmpty { return nil }
        var table = FilterTable(family: .ipv6, name: table, chains: [])
        var published = FilterTable.VerdictMap(name: "published", key: .transportAndPort, elements: [])
        for port in ports where port.key.address == .any {
            guard let target = port.ipv6Target else { continue }
            let name = "port-\(port.key.port)-\(port.key.transport.rawValue)"
            published.elements.append(
                .init(transport: port.key.transport.number, port: port.key.port, .goto(name)))
            table.chains.append(
                .init(name, [.init(.publish(port.key.transport.number, at: target, port: port.targetPort))]))
        }
        table.maps = [published]
        let toPublished = FilterTable.Rule(.destinationIsLocal + [.verdict(.jump("published"))])
        let loopback = FilterTable.Rule(
            .destination(IPv6Address.loopback) + [.verdict(.accept)], comment: "::1 never leaves this host")
        table.chains.append(.init("published", [.init(.transportAndPort(in: "published"))]))
        table.translateDestinations(at: .prerouting, [toPublished])
        table.translateDestinations(at: .output, [loopback, toPublished])
        table.chains += [
            .init(
                "postrouting", .nat, .postrouting, priority: FilterTable.Priority.sourceTranslation,
                networks.flatMap(Self.ipv6Translations)),
            .init(
                "forward", .filter, .forward, priority: FilterTable.Priority.filter,
                [.init(.isNoNewConnection + [.verdict(.accept)])] + networks.flatMap(Self.protection)),
        ]
        return table
    }

    /// The same as for IPv4, of a flow of UDP.
    ///
    /// - Parameter addresses: the host's own.
    func isStale(_ flow: ConntrackSession.Flow<IPv6Address>, on addresses: Set<IPv6Address>) -> Bool {
        let isInside = ipv6Networks.contains { $0.ipv6Gateway?.contains(flow.replySource) == true }
        let isLed = isInside && flow.originalDestination != flow.replySource
        guard isLed || addresses.contains(flow.originalDestination) else { return false }
        let port = ports.first {
            $0.key.port == flow.originalPort && $0.key.transport == .udp && $0.key.address == .any
                && $0.ipv6Target != nil
        }
        guard let port else { return isLed }
        return flow.replySource != port.ipv6Target || flow.replyPort != port.targetPort
    }

    private static func ipv6Translations(_ network: BridgeNetwork) -> [FilterTable.Rule] {
        guard let subnet = network.ipv6Gateway?.network else { return [] }
        let bridge = network.bridge
        var rules = [
            FilterTable.Rule(
                .output(bridge) + .source(in: subnet) + .isDestinationTranslated + [.masquerade],
                comment: "a container to a port published by its neighbour")
        ]
        if network.hidesAddresses && !network.isInternal {
            rules.append(.init(.source(in: subnet) + .output(not: bridge) + [.masquerade], comment: "the way out"))
        }
        return rules
    }
}
