import Model
import Platform

/// The nftables of the host's namespace: published ports, egress of sandboxes, the underlay's port untracked. Pure.
struct HostRules: Sendable, Equatable {
    var table: String
    var gatewayBridge: String
    var gateway: IPv4Prefix
    /// The subnets of the networks on this node, ordered. A task answers an address in one of them over that network, so
    /// clients from outside with such an address come to it under the bridge's.
    var overlays: [IPv4Prefix] = []
    var dataPathPort: UInt16
    /// Whether VXLAN flows get connection entries. A firewall that allows the port for `state NEW` drops untracked packets.
    var tracksDataPath = false
    /// Ordered by transport and port.
    var ports: [Port]
    /// The IPv6 subnet of the gateway bridge; nil while no network of this node has IPv6.
    var ipv6Subnet: IPv6Prefix?
    /// Nil on a node without an ingress router.
    var routed: RoutedPorts?

    /// A published port with the backends it leads to from this node.
    struct Port: Sendable, Equatable {
        var transport: TransportProtocol
        var port: UInt16
        var targetPort: UInt16
        /// Addresses on the gateway bridge: of tasks, or of the ingress router. None: connections are refused.
        var backends: [IPv4Address]
        /// The ranges of the host's addresses on which it is open; nil for all.
        var addresses: [IPv4Prefix]?
        /// Whether new connections wait for a backend instead of being refused. See `SuccessorWaits`.
        var isWaiting = false

        var name: String { "\(port)-\(transport.rawValue)" }

        func isOpen(on address: IPv4Address) -> Bool {
            ranges?.contains { $0.contains(address) } ?? true
        }

        /// 127.0.0.1 stands for all of 127.0.0.0/8, where the relay for IPv6 connects.
        var ranges: [IPv4Prefix]? { addresses?.map { $0.address.isLoopback ? HostRules.loopback : $0 } }

        /// One condition for each range. Only the host itself reaches its loopback addresses, whatever routes its neighbours set.
        fileprivate var conditions: [[FilterExpression]] {
            ranges?.map { .destination(in: $0) + ($0 == HostRules.loopback ? .hasNoInput : []) } ?? [[]]
        }
    }

    private static let udp = TransportProtocol.udp.number
    static let loopback = IPv4Prefix(address: IPv4Address(127, 0, 0, 0), length: 8)

    var filterTable: FilterTable {
        let served = ports.filter { !$0.backends.isEmpty }
        // What comes here by an address on which a port is closed was not translated, and would meet the daemon's own socket.
        let refused = ports.filter { $0.backends.isEmpty || $0.addresses != nil }
        var table = FilterTable(name: table, chains: [])
        table.maps = [
            map("published", served) { .goto("port-\($0.name)") },
            map("unserved", refused) { _ in .goto("refuse") },
            map("missed", served.filter { $0.addresses == nil }) { _ in .drop },
        ]
        table.chains = served.map { port in
            let translation = [FilterExpression].publish(
                port.transport.number, at: port.backends, port: port.targetPort)
            return .init("port-\(port.name)", port.conditions.map { .init($0 + translation) })
        }
        table.chains.append(.init("published", [.init(.transportAndPort(in: "published"))]))
        table.translateDestinations(at: .prerouting, [toPublished])
        table.translateDestinations(at: .output, [toPublished])
        table.chains += [
            .init("postrouting", .nat, .postrouting, priority: FilterTable.Priority.sourceTranslation, translations),
            .init("refuse", refusal),
            .init("input", .filter, .input, priority: FilterTable.Priority.filter, waits + untranslated),
            .init("forward", .filter, .forward, priority: FilterTable.Priority.filter, protection),
            .init("raw-prerouting", .filter, .prerouting, priority: FilterTable.Priority.raw, martians + untracked),
            .init("raw-output", .filter, .output, priority: FilterTable.Priority.raw, untracked),
        ]
        // The host's own connections would be tracked before they reach the input hook, and then never be translated.
        if ports.contains(where: \.isWaiting) {
            table.chains.append(.init("wait", .filter, .output, priority: FilterTable.Priority.filter, waits))
        }
        routed?.add(to: &table)
        return table
    }

    /// Connections to a published port that were not translated, and would reach the daemon's own socket.
    private var untranslated: [FilterTable.Rule] {
        let unserved = FilterTable.Rule(.transportAndPort(in: "unserved"))
        // As in `IngressRules`. A retransmission from this host itself would not be translated either.
        let fromOutside: [FilterExpression] = .input(not: "lo") + .isNewConnection + .destinationIsLocal
        let missed = FilterTable.Rule(
            fromOutside + .transportAndPort(in: "missed"),
            comment: "came while the rules were replaced, and is sent again")
        return [unserved, missed]
    }

    private var waits: [FilterTable.Rule] {
        ports.filter(\.isWaiting).flatMap { port in
            let arrives: [FilterExpression] =
                .transport(port.transport.number, destinationPort: port.port) + .destinationIsLocal
            return port.conditions.map { FilterTable.Rule.wait(if: arrives + $0) }
        }
    }

    /// The way out for IPv6. Published ports answer on IPv6 through the relay.
    var ipv6Table: FilterTable? {
        guard let ipv6Subnet else { return nil }
        let egress = FilterTable.Rule(.source(in: ipv6Subnet) + .output(not: gatewayBridge) + [.masquerade])
        let priority = FilterTable.Priority.self
        return FilterTable(
            family: .ipv6, name: table,
            chains: [
                .init("postrouting", .nat, .postrouting, priority: priority.sourceTranslation, [egress]),
                .init("forward", .filter, .forward, priority: priority.filter, protection),
            ])
    }

    private func map(
        _ name: String, _ ports: [Port], _ verdict: (Port) -> FilterTable.Verdict
    ) -> FilterTable.VerdictMap {
        .init(
            name: name, key: .transportAndPort,
            elements: ports.map { .init(transport: $0.transport.number, port: $0.port, verdict($0)) })
    }

    private var toPublished: FilterTable.Rule {
        .init(.destinationIsLocal + [.verdict(.jump("published"))])
    }

    private var refusal: [FilterTable.Rule] {
        [
            .init(.transport(TransportProtocol.tcp.number) + [.reject(.tcpReset)]),
            .init([.reject(.portUnreachable)]),
        ]
    }

    private var translations: [FilterTable.Rule] {
        func toBridge(from subnet: IPv4Prefix, _ comment: String) -> FilterTable.Rule {
            .init(.output(gatewayBridge) + .source(in: subnet) + [.masquerade], comment: comment)
        }
        let egress = FilterTable.Rule(
            .source(in: gateway.network) + .output(not: gatewayBridge) + [.masquerade], comment: "egress of sandboxes")
        return [
            egress, toBridge(from: gateway.network, "a sandbox to a port published here"),
            toBridge(from: Self.loopback, "127.0.0.1 to a port published here"),
        ] + overlays.map { toBridge(from: $0, "a client with an address of an overlay network") }
    }

    /// Only what was published is reached from outside, whatever routes others set.
    private var protection: [FilterTable.Rule] {
        [
            .init(
                .output(gatewayBridge) + .isNewConnection + .isNotDestinationTranslated + [.verdict(.drop)],
                comment: "only published ports are reached")
        ]
    }

    /// route_localnet is on where translated connections need it; nobody else may use it.
    private var martians: [FilterTable.Rule] {
        [
            .init(
                .input(gatewayBridge) + .destination(in: Self.loopback) + [.verdict(.drop)],
                comment: "127.0.0.0/8 stays inside")
        ]
    }

    private var untracked: [FilterTable.Rule] {
        let rule = FilterTable.Rule(
            .transport(Self.udp, destinationPort: dataPathPort) + [.notrack],
            comment: "VXLAN flows need no connection entry")
        return tracksDataPath ? [] : [rule]
    }
}
