import Model
import Platform

/// The nftables of a sandbox: each service's virtual address leads to one of its ready tasks. Pure.
///
/// The client's own sandbox chooses, on the address alone: every protocol and port works, the source address survives and
/// there is no balancer in between. A task that reaches itself through its service's address works likewise.
///
/// All services with published ports share the ingress network, so a sandbox takes new connections from there on its own
/// service's published ports only.
struct SandboxRules: Sendable, Equatable {
    static let table = "martlet"
    static let resolverTable = "martlet-names"
    /// Where containers send their DNS queries.
    static let resolverAddress = IPv4Address(127, 0, 0, 11)

    /// By virtual address; ordered backends, none at all where connections are to be refused.
    var services: [IPv4Address: [IPv4Address]]
    /// The virtual addresses without a backend whose new connections wait, ordered. See `SuccessorWaits`.
    var waiting: [IPv4Address] = []
    /// Whether connections to this sandbox wait while nothing listens on their port.
    var waitsForListener = false
    /// See `LostAddresses`.
    var lost: [IPv4Address] = []
    /// Nil for a sandbox that is not on the ingress network.
    var ingress: Ingress?
    /// Nil for a sandbox that is not on the proxy's own network.
    var proxies: Proxies?
    /// Nil for a sandbox without published ports.
    var hostnameFallback: HostnameFallback?

    /// Leads TCP connections to a server that listens only on the address of its host name.
    ///
    /// A connection that finds a listener is not translated, because a VPN client's firewall and routes depend on its address.
    struct HostnameFallback: Sendable, Equatable {
        /// The addresses at which connections to published ports arrive.
        var entries: [IPv4Address]
        var target: IPv4Address

        /// A table that loads only if the kernel has `nft_socket`.
        static let probe = FilterTable(name: "martlet-probe", chains: [.init("probe", [.init(.hasLocalSocket)])])

        fileprivate var rules: [FilterTable.Rule] {
            entries.flatMap { address -> [FilterTable.Rule] in
                let arrives: [FilterExpression] = .destination(address) + .transport(TransportProtocol.tcp.number)
                return [
                    .init(arrives + .hasLocalSocket + [.verdict(.accept)]),
                    .init(arrives + .translateDestination(toOneOf: [target])),
                ]
            }
        }
    }

    /// The proxy's own network, and the only addresses on it that may connect.
    struct Proxies: Sendable, Equatable {
        var subnet: IPv4Prefix
        /// Ordered.
        var addresses: [IPv4Address]
    }

    /// Addresses and ports of a sandbox on the ingress network.
    struct Ingress: Sendable, Equatable {
        var subnet: IPv4Prefix
        /// Ordered.
        var ports: [Port]

        struct Port: Sendable, Hashable, Comparable {
            var transport: TransportProtocol
            /// The container's own port.
            var number: UInt16

            static func < (left: Port, right: Port) -> Bool {
                (left.number, left.transport.number) < (right.number, right.transport.number)
            }
        }
    }

    /// Turns the backends of every service, so that sandboxes whose turns start anew together do not all start with the
    /// same one.
    func turned(by seed: UInt64) -> SandboxRules {
        var turned = self
        for (address, backends) in services where backends.count > 1 {
            let first = Int((seed ^ UInt64(address.value)) % UInt64(backends.count))
            turned.services[address] = Array(backends[first...] + backends[..<first])
        }
        return turned
    }

    /// The chain `refuse`, which answers as a host on which nothing listens.
    static let refusal = FilterTable.Chain(
        "refuse",
        [.init(.transport(TransportProtocol.tcp.number) + [.reject(.tcpReset)]), .init([.reject(.portUnreachable)])])

    /// It follows the chains that refuse connections for other reasons.
    private static let listenerWait = FilterTable.Chain(
        "listener", .filter, .input, priority: FilterTable.Priority.filter + 1,
        [.init(.isSYN + .hasLocalSocket + [.verdict(.accept)]), .wait(if: .input(not: "lo"))])

    var filterTable: FilterTable {
        let ordered = services.sorted { $0.key < $1.key }
        let served = ordered.filter { !$0.value.isEmpty }
        let refused = ordered.filter(\.value.isEmpty).map(\.key) + Set(lost).filter { services[$0] == nil }.sorted()
        var table = FilterTable(name: Self.table, chains: [])
        table.maps = [
            .init(
                name: "services", key: .address,
                elements: served.map { .init($0.key, .goto("service-\($0.key)")) }),
            // A packet that meets the former rules and these half and half is led nowhere. Dropped here it is sent again, and led then.
            .init(
                name: "unserved", key: .address,
                elements: refused.map { .init($0, .goto("refuse")) } + served.map { .init($0.key, .drop) }),
        ]
        table.chains = served.map { service in
            .init("service-\(service.key)", [.init(.translateDestination(toOneOf: service.value))])
        }
        table.translateDestinations(at: .output, [lookup("services")])
        table.translateDestinations(at: .prerouting, [lookup("services")] + (hostnameFallback?.rules ?? []))
        let waits = waiting.map { FilterTable.Rule.wait(if: .destination($0)) }
        table.chains += [
            Self.refusal,
            .init("filter", .filter, .output, priority: FilterTable.Priority.filter, waits + [lookup("unserved")]),
        ]
        if waitsForListener { table.chains.append(Self.listenerWait) }
        if let ingress { add(ingress, to: &table) }
        if let proxies { add(proxies, to: &table) }
        return table
    }

    private func add(_ proxies: Proxies, to table: inout FilterTable) {
        let allowed = proxies.addresses.map { [FilterExpression].source(in: IPv4Prefix(address: $0, length: 32)) }
        table.chains += [
            // Dropped, not refused: a new proxy that this node has not heard of yet sends its packet again.
            .init("proxy", accepting: allowed, otherwise: .drop),
            .init(
                "proxy-input", .filter, .input, priority: FilterTable.Priority.filter,
                [
                    .init(
                        .input(not: "lo") + .source(in: proxies.subnet) + .isNewConnection + [.verdict(.goto("proxy"))],
                        comment: "only proxies connect on their network")
                ]),
        ]
    }

    private func add(_ ingress: Ingress, to table: inout FilterTable) {
        let allowed = ingress.ports.map {
            [FilterExpression].transport($0.transport.number, destinationPort: $0.number)
        }
        table.chains += [
            .init("ingress", accepting: allowed, otherwise: .goto("refuse")),
            .init(
                "input", .filter, .input, priority: FilterTable.Priority.filter,
                [
                    .init(
                        .input(not: "lo") + .source(in: ingress.subnet) + .isNewConnection
                            + [.verdict(.goto("ingress"))],
                        comment: "only published ports answer on the ingress network")
                ]),
        ]
    }

    private func lookup(_ map: String) -> FilterTable.Rule {
        .init([.payload(.network, offset: 16, length: 4, into: 1), .verdictMap(map, register: 1)])
    }

    /// Drops the SYNs to a port on 127.0.0.1 while nothing listens there, so that clients send them again.
    static func loopbackWait(port: UInt16) -> FilterTable {
        let arrives: [FilterExpression] =
            .destination(IPv4Address.loopback) + .transport(TransportProtocol.tcp.number, destinationPort: port)
        return FilterTable(
            name: "martlet-discovery",
            chains: [
                .init(
                    "input", .filter, .input, priority: FilterTable.Priority.filter,
                    [.init(arrives + .isSYN + .hasLocalSocket + [.verdict(.accept)]), .wait(if: arrives)])
            ])
    }

    /// Leads 127.0.0.11:53 to the resolver's own ports, so that a container may bind port 53 itself.
    static func resolverTable(udp: UInt16, tcp: UInt16) -> FilterTable {
        func rule(_ transport: TransportProtocol, _ port: UInt16) -> FilterTable.Rule {
            .init(
                .destination(resolverAddress) + .transport(transport.number, destinationPort: 53)
                    + .translateDestination(toOneOf: [resolverAddress], port: port))
        }
        return FilterTable(
            name: resolverTable,
            chains: [
                .init(
                    "output", .nat, .output, priority: FilterTable.Priority.destinationTranslation,
                    [rule(.udp, udp), rule(.tcp, tcp)])
            ])
    }
}
