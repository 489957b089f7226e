import Model
import Platform

/// The nftables that show a task the address of a client that has connected through an ingress router. Pure.
///
/// The router still translates the source to its own address, so replies return to it without any routing rule. The client's address travels
/// in the source MAC address of each request, and the task's sandbox translates the source back.
///
/// These are tables of their own, because the others are replaced often. A packet that missed the rules would show a private address.
enum ClientAddressRules {
    static let table = "martlet-clients"

    /// The first two bytes of a MAC address whose other four are a client's address. Those of sandboxes begin with 02:42.
    private static let marker: [UInt8] = [0x02, 0x43]
    private static let markerField = PacketField.header(.link, offset: 6, length: 2)
    private static let clientField = PacketField.header(.link, offset: 8, length: 4)

    /// Leaves the TCP or UDP checksum alone, which is correct again once the bridge has restored the router's address.
    private static let setSource = FilterExpression.setPayload(
        .network, offset: 12, length: 4, from: 1, checksumOffset: 10)

    /// The table of the ingress network's bridge. It swaps the router's source address with the last four bytes of its MAC address.
    static var bridgeTable: FilterTable {
        let router = NodeNetworkConfiguration.overlayPort(IngressRules.sandboxID)
        let isIPv4 = PacketField.header(.link, offset: 12, length: 2).equals([0x08, 0x00])
        let swap: [FilterExpression] = [
            clientField.load(into: 1), PacketField.source(.ipv4).load(into: 2), setSource,
            .setPayload(.link, offset: 8, length: 4, from: 2), .immediate(register: 1, marker),
            .setPayload(.link, offset: 6, length: 2, from: 1),
        ]
        let rules: [FilterTable.Rule] = [
            // Only routers may name a client.
            .when(.input(not: Segment.tunnel), markerField.equals(marker), then: .drop),
            .init(.input(router) + isIPv4 + swap),
        ]
        let chain = FilterTable.Chain("prerouting", .filter, .prerouting, priority: FilterTable.Priority.raw + 1, rules)
        return FilterTable(family: .bridge, name: table, chains: [chain])
    }

    /// The ingress router's part: it hands the client's address to the bridge, which it cannot do in the MAC address itself.
    struct Router: Sendable, Equatable {
        private static let headerBytes: UInt32 = 40

        /// Its address on the ingress network.
        var address: IPv4Address
        /// The subnet of the gateway bridge. The node's own containers and the relay come from there, and keep the router's address.
        var gateway: IPv4Prefix
        /// The MTU of the ingress network.
        var mtu: UInt32

        var filterTable: FilterTable {
            let client = PacketField.tracked(.source, ofReply: false)
            let leaves: [FilterExpression] = .output(not: Sandbox.gatewayInterface) + .isRequest
            let handOver: [FilterTable.Rule] = [
                .when(client.isIn(gateway), then: .accept), .init(leaves + [client.load(), setSource]),
            ]
            // The task takes its segment size from its default route, which has a larger MTU than the ingress network.
            let limit = FilterTable.Rule(.limitSegmentSize(to: UInt16(clamping: mtu - Self.headerBytes)))
            // Many clients have the same port. If it were kept, one would get what a task still sends to another that the router has forgotten.
            let source = FilterTable.Rule(
                .output(not: Sandbox.gatewayInterface) + .translateSource(to: address, hasRandomPort: true))
            let priority = FilterTable.Priority.self
            return FilterTable(
                name: table,
                chains: [
                    .init("forward", .filter, .forward, priority: priority.filter, [limit]),
                    .init("source", .nat, .postrouting, priority: priority.sourceTranslation - 1, [source]),
                    .init("postrouting", .filter, .postrouting, priority: priority.sourceTranslation + 1, handOver),
                ])
        }
    }

    /// The part of a task's sandbox: it translates the router's address to the client's.
    struct Server: Sendable, Equatable {
        /// The task's address on the ingress network.
        var address: IPv4Prefix
        /// The task's address on the gateway bridge.
        var gatewayAddress: IPv4Address
        /// The subnets of all its interfaces. A client from one of them keeps the router's address, or it would pass for a neighbour.
        var subnets: [IPv4Prefix]
        /// False if the kernel has no conntrack zones. A datagram that meets an earlier client's entry is then dropped.
        var hasZones: Bool

        /// A table that loads only if the kernel has conntrack zones.
        static let probe = FilterTable(
            name: "martlet-probe",
            chains: [.init("probe", [.init([.immediate(register: 1, [0, 0]), .setRequestZone(from: 1)])])])

        private var isMarked: [FilterExpression] {
            PacketField.header(.link, offset: 0, length: 8).equals(
                MACAddress(derivedFrom: address.address).bytes + marker)
        }

        private var isDatagram: [FilterExpression] { .transport(TransportProtocol.udp.number) }

        private func exceptions(then verdict: FilterTable.Verdict) -> [FilterTable.Rule] {
            (subnets + [HostRules.loopback]).map { .when(clientField.isIn($0), then: verdict) }
        }

        /// Gives each client its own UDP flows, by a conntrack zone of the last 16 bits of its address.
        ///
        /// TCP has no zone, so that open connections survive a change of the setting.
        private var zones: FilterTable.Chain {
            // The protocol field of the IP header that an ICMP error quotes.
            let quoted = PacketField.header(.transport, offset: 17, length: 1).equals([TransportProtocol.udp.number])
            let isError: [FilterExpression] = .transport(1) + quoted
            let zone: [FilterExpression] = [.payload(.link, offset: 10, length: 2, into: 1), .setRequestZone(from: 1)]
            let rules: [FilterTable.Rule] = [isDatagram, isError].map { .init(isMarked + $0 + zone) }
            return .init("zone", .filter, .prerouting, priority: FilterTable.Priority.raw, rules)
        }

        /// Drops a datagram or a SYN that an earlier flow's entry has translated to another client than the packet names.
        private var checks: [FilterTable.Chain] {
            // nftables cannot compare two fields, so each bit has two rules.
            let differences: [FilterTable.Rule] = (0..<32).flatMap { (bit: UInt32) -> [FilterTable.Rule] in
                [true, false].map { isSet in
                    .when(
                        clientField.has(bit: bit, isSet), PacketField.source(.ipv4).has(bit: bit, !isSet), then: .drop)
                }
            }
            let isFromRouter: [FilterExpression] =
                .isRequest + PacketField.tracked(.source, ofReply: false).isIn(address.network)
            return [
                .init("unnamed", [.when(isFromRouter, .source(notIn: address.network), then: .drop)]),
                .init("named", exceptions(then: .goto("unnamed")) + differences),
                .init("check", [.when(isMarked, then: .goto("named")), .init([.verdict(.goto("unnamed"))])]),
                .init(
                    "translated", .filter, .input, priority: FilterTable.Priority.sourceTranslation + 1,
                    [.when(isDatagram, then: .goto("check")), .when(.isSYN, then: .goto("check"))]),
            ]
        }

        var filterTable: FilterTable {
            let exceptions = exceptions(then: .accept)
            let priority = FilterTable.Priority.self
            return FilterTable(
                name: table,
                chains: [
                    // A UDP socket replies from the address of the default route, so the request has to arrive at that one.
                    .init("datagram", exceptions + [.init(.translateDestination(toOneOf: [gatewayAddress]))]),
                    .init("client", exceptions + [.init([clientField.load(), .sourceTranslation(address: 1)])]),
                    .init(
                        "prerouting", .nat, .prerouting, priority: priority.destinationTranslation,
                        [.when(isMarked, isDatagram, then: .goto("datagram"))]),
                    .init(
                        "input", .nat, .input, priority: priority.sourceTranslation,
                        [.when(isMarked, then: .goto("client"))]),
                ] + checks + (hasZones ? [zones] : []))
        }
    }
}

extension PacketField {
    fileprivate func has(bit: UInt32, _ isSet: Bool) -> [FilterExpression] {
        [
            load(), .bitwiseAnd(register: 1, mask: IPv4Address(value: 1 << bit).bytes),
            .compare(register: 1, equal: !isSet, IPv4Address.any.bytes),
        ]
    }

    fileprivate func isIn(_ subnet: IPv4Prefix) -> [FilterExpression] {
        isIn(AddressRange(bytes: subnet.first.bytes, length: subnet.length))
    }
}
