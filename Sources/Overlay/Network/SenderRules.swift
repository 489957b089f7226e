import Model
import Platform

/// The nftables that accept VXLAN packets only from members, and only on the interface that leads to them. Pure.
///
/// VXLAN has no authentication: whoever reaches its port can send frames into each network.
struct SenderRules: Sendable, Equatable {
    var table: String
    var gatewayBridge: String
    var port: UInt16
    /// Sorted.
    var members: [IPv4Address]
    /// The interface with the node's own address, if there is one. Members may reach it by another way than the route back.
    var interface: String?

    var filterTable: FilterTable {
        let toPort = [FilterExpression].transport(TransportProtocol.udp.number, destinationPort: port)
        func isMember(at offset: UInt32) -> [FilterExpression] {
            [
                .payload(.network, offset: offset, length: 4, into: 1),
                .member(of: "members", register: 1, isMember: true),
            ]
        }
        // The kernel drops packets without the flag I (RFC 7348, section 5). Those of `clusterctl doctor` before a join have none.
        let isVXLAN: [FilterExpression] = [
            .payload(.transport, offset: 8, length: 1, into: 1), .bitwiseAnd(register: 1, mask: [0x08]),
            .compare(register: 1, equal: false, [0]),
        ]
        let ways: [[FilterExpression]] = [.comesByRouteToSource] + (interface.map { [.input($0)] } ?? [])
        var table = FilterTable(name: table, chains: [])
        table.sets = [.init(name: "members", parts: [.ipv4], keys: members.map(\.bytes))]
        table.chains = [
            .init("senders", accepting: ways.map { isMember(at: 12) + $0 }, otherwise: .drop),
            .init(
                "prerouting", .filter, .prerouting, priority: FilterTable.Priority.raw,
                [
                    .init(toPort + .destinationIsLocal + isVXLAN + [.verdict(.goto("senders"))]),
                    .init(
                        toPort + .input(gatewayBridge) + isMember(at: 16) + [.verdict(.drop)],
                        comment: "a container would send under this node's address"),
                ]),
        ]
        return table
    }
}
