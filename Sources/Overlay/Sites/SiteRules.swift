import Model
import Platform

/// The nftables around the interface of the tunnels between sites. They carry the cluster's own traffic and nothing else. Pure.
struct SiteRules: Sendable, Equatable {
    var table: String
    var interface: String
    /// Where the cluster port listens.
    var listenAddress: SocketAddress
    /// The ports of VXLAN and of encrypted networks.
    var udpPorts: [UInt16]

    private static let icmp: UInt8 = 1

    var filterTable: FilterTable {
        let (tcp, udp) = (TransportProtocol.tcp.number, TransportProtocol.udp.number)
        let toClusterPort = [FilterExpression].transport(tcp, destinationPort: listenAddress.port ?? 0)
        let allowed =
            [.transport(Self.icmp), toClusterPort] + udpPorts.map { .transport(udp, destinationPort: $0) }
            + [.isNoNewConnection]
        let drop: [FilterExpression] = [.verdict(.drop)]
        let priority = FilterTable.Priority.filter
        var table = FilterTable(name: table, chains: [])
        table.chains = [
            // The reset ends the connections that other nodes had to this one before a reboot.
            .init("refuse", [.init(.transport(tcp) + [.reject(.tcpReset)]), .init(drop)]),
            .init("cluster", accepting: allowed, otherwise: .goto("refuse")),
            .init(
                "input", .filter, .input, priority: priority,
                [
                    .init(.input(interface) + [.verdict(.goto("cluster"))]),
                    .init(.input(not: "lo") + .destination(in: SiteAddress.range) + drop),
                    .init(.input(not: "lo") + .source(in: SiteAddress.range) + drop),
                ]),
            .init(
                "forward", .filter, .forward, priority: priority,
                [
                    .init(.input(interface) + .output(not: interface) + drop, comment: "managers only relay"),
                    .init(.input(not: interface) + .output(interface) + drop, comment: "containers stay out"),
                ]),
            .init(
                "output", .filter, .output, priority: priority,
                [
                    .init(
                        .destination(in: SiteAddress.range) + .output(not: interface) + .output(not: "lo") + drop,
                        comment: "nothing leaves unencrypted")
                ]),
        ]
        if case .ipv4(let host, _) = listenAddress, host != .any {
            table.translateDestinations(
                at: .prerouting,
                [
                    .init(
                        .input(interface) + .destinationIsLocal + toClusterPort + .translateDestination(toOneOf: [host])
                    )
                ])
        }
        return table
    }
}
