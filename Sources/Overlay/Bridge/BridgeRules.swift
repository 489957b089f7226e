import Model
import Platform

/// The nftables of the host's namespace for bridges of containers: published ports, ways out, and what keeps networks apart. Pure.
struct BridgeRules: Sendable, Equatable {
    var table: String
    /// Ordered by id.
    var networks: [BridgeNetwork]
    /// Ordered by transport, port and address; `any` stands last.
    var ports: [Port]

    /// A published port and where it leads.
    struct Port: Sendable, Hashable {
        var key: PortReservations.Key
        var target: IPv4Address
        var ipv6Target: IPv6Address?
        var targetPort: UInt16
    }

    private static let loopback = IPv4Prefix(address: IPv4Address(127, 0, 0, 0), length: 8)

    init(table: String, networks: some Sequence<BridgeNetwork>, ports: some Sequence<Port>) {
        self.table = table
        self.networks = networks.sorted { $0.id < $1.id }
        self.ports = ports.sorted { left, right in
            // The rule for a single address has to come before the one for all.
            (left.key.transport.number, left.key.port, UInt64(left.key.address.value &- 1))
                < (right.key.transport.number, right.key.port, UInt64(right.key.address.value &- 1))
        }
    }

    var filterTable: FilterTable {
        var published: [(name: String, key: PortReservations.Key, rules: [FilterTable.Rule])] = []
        for port in ports {
            let single = port.key.address == .any ? [] : [FilterExpression].destination(port.key.address)
            let rule = FilterTable.Rule(
                single + .publish(port.key.transport.number, at: [port.target], port: port.targetPort))
            if let last = published.last, last.key.port == port.key.port, last.key.transport == port.key.transport {
                published[published.count - 1].rules.append(rule)
            } else {
                published.append(("port-\(port.key.port)-\(port.key.transport.rawValue)", port.key, [rule]))
            }
        }
        var table = FilterTable(name: table, chains: [])
        table.maps = [
            .init(
                name: "published", key: .transportAndPort,
                elements: published.map {
                    .init(transport: $0.key.transport.number, port: $0.key.port, .goto($0.name))
                }),
            .init(
                name: "missed", key: .transportAndPort,
                elements: ports.filter { $0.key.address == .any }.map {
                    .init(transport: $0.key.transport.number, port: $0.key.port, .drop)
                }),
        ]
        let toPublished = FilterTable.Rule(.destinationIsLocal + [.verdict(.jump("published"))])
        table.chains = published.map { .init($0.name, $0.rules) }
        table.chains.append(.init("published", [.init(.transportAndPort(in: "published"))]))
        table.translateDestinations(at: .prerouting, [toPublished])
        table.translateDestinations(at: .output, [toPublished])
        let known = FilterTable.Rule(.isNoNewConnection + [.verdict(.accept)])
        // As in `HostRules`.
        let missed = FilterTable.Rule(
            .input(not: "lo") + .isNewConnection + .destinationIsLocal + .transportAndPort(in: "missed"),
            comment: "came while the rules were replaced, and is sent again")
        let martian = FilterTable.Rule(
            .input(not: "lo") + .destination(in: Self.loopback) + [.verdict(.drop)],
            comment: "ports published on 127.0.0.1 are this host's alone")
        let forwarding = [known] + networks.flatMap(Self.protection)
        table.chains += [
            .init(
                "postrouting", .nat, .postrouting, priority: FilterTable.Priority.sourceTranslation,
                networks.flatMap(Self.translations)),
            .init("forward", .filter, .forward, priority: FilterTable.Priority.filter, forwarding),
            .init("input", .filter, .input, priority: FilterTable.Priority.filter, [missed]),
            .init("raw-prerouting", .filter, .prerouting, priority: FilterTable.Priority.raw, [martian]),
        ]
        return table
    }

    private static func translations(_ network: BridgeNetwork) -> [FilterTable.Rule] {
        let (bridge, subnet) = (network.bridge, network.gateway.network)
        var rules: [FilterTable.Rule] = [
            .init(
                .output(bridge) + .source(in: subnet) + .isDestinationTranslated + [.masquerade],
                comment: "a container to a port published by its neighbour"),
            .init(
                .output(bridge) + .source(in: loopback) + [.masquerade], comment: "127.0.0.1 to a port published here"),
        ]
        if network.hidesAddresses && !network.isInternal {
            rules.append(.init(.source(in: subnet) + .output(not: bridge) + [.masquerade], comment: "the way out"))
        }
        return rules
    }

    /// Rules that refuse new connections.
    static func protection(_ network: BridgeNetwork) -> [FilterTable.Rule] {
        let bridge = network.bridge
        var rules: [FilterTable.Rule] = []
        if network.isInternal {
            rules += [
                .init(.input(bridge) + .output(not: bridge) + [.verdict(.drop)], comment: "an internal network"),
                .init(.output(bridge) + .input(not: bridge) + [.verdict(.drop)], comment: "an internal network"),
            ]
        } else {
            rules.append(
                .init(
                    .output(bridge) + .input(not: bridge) + .isNotDestinationTranslated + [.verdict(.drop)],
                    comment: "only published ports are reached"))
        }
        if network.isolatesContainers {
            rules.append(
                .init(
                    .output(bridge) + .input(bridge) + .isNotDestinationTranslated + [.verdict(.drop)],
                    comment: "containers are kept apart"))
        }
        return rules
    }

    // MARK: Flows

    /// Whether a flow to a port that is or was published leads elsewhere than a new one. One that began before the port was
    /// published leads to the host itself.
    ///
    /// - Parameters:
    ///   - addresses: the host's own, beside 127.0.0.0/8.
    ///   - others: where ports lead or led beside `networks`.
    func isStale(_ flow: StaleFlows.Flow, on addresses: Set<IPv4Address>, besides others: Set<IPv4Address>) -> Bool {
        let destination = flow.originalDestination
        let isLed =
            destination != flow.replySource
            && (networks.contains { $0.gateway.contains(flow.replySource) } || others.contains(flow.replySource))
        guard isLed || addresses.contains(destination) || Self.loopback.contains(destination) else { return false }
        guard
            let port = ports.first(where: {
                $0.key.port == flow.originalPort && $0.key.transport.number == flow.transport
                    && ($0.key.address == .any || $0.key.address == destination)
            })
        else { return isLed }
        return flow.replySource != port.target || flow.replyPort != port.targetPort
    }
}
