import Foundation
import Model
import Platform
import TestSupport
import Testing

@testable import Overlay

@Suite(.enabled(if: Probe.canCreateNetworkNamespaces && Probe.hasProgram("nft")), .timeLimit(.minutes(15)))
struct PacketFilterTests {
    private func withNamespace(_ body: (NetworkNamespace) throws -> Void) throws {
        let namespace = try NetworkNamespace.create(at: "/tmp/mo-nft-\(Identifier.randomHex(bytes: 4))")
        defer { try? namespace.remove() }
        try body(namespace)
    }

    /// What nft itself makes of a table, one trimmed line each.
    private func listing(_ namespace: NetworkNamespace) throws -> [String] {
        try TestNetwork.output(of: ["nft", "list", "ruleset"], in: namespace)
            .split(separator: "\n").map { $0.trimmingCharacters(in: .whitespaces) }
    }

    private let rules = HostRules(
        table: "martlet-test", gatewayBridge: "mgw-abc",
        gateway: IPv4Prefix(address: IPv4Address(172, 18, 0, 1), length: 16),
        overlays: [IPv4Prefix(address: IPv4Address(10, 255, 0, 0), length: 16)], dataPathPort: 4789,
        ports: [
            .init(
                transport: .tcp, port: 8080, targetPort: 80,
                backends: [
                    IPv4Address(172, 18, 0, 2), IPv4Address(172, 18, 0, 3),
                ]),
            .init(transport: .udp, port: 9000, targetPort: 53, backends: []),
        ])

    @Test func nftReadsTheHostsTableAsItIsMeant() throws {
        try withNamespace { namespace in
            let table = rules.filterTable
            try namespace.run { try PacketFilter().replace(table) }
            let lines = try listing(namespace)
            for expected in [
                "table ip martlet-test {",
                "tcp . 8080 : goto port-8080-tcp",
                "udp . 9000 : goto refuse",
                "tcp . 8080 : drop",
                "dnat to numgen inc mod 2 map { 0 : 172.18.0.2, 1 : 172.18.0.3 }:80",
                "fib daddr type local jump published",
                "oifname \"mgw-abc\" ip saddr 10.255.0.0/16 masquerade",
                "ip saddr 172.18.0.0/16 oifname != \"mgw-abc\" masquerade comment \"egress of sandboxes\"",
                "oifname \"mgw-abc\" ip saddr 172.18.0.0/16 masquerade",
                "iifname \"mgw-abc\" ip daddr 127.0.0.0/8 drop",
                "reject with tcp reset",
                "udp dport 4789 notrack",
                "type nat hook prerouting priority dstnat; policy accept;",
                "type filter hook forward priority filter; policy accept;",
            ] {
                #expect(lines.contains { $0.contains(expected) }, "\(expected)\n\(lines.joined(separator: "\n"))")
            }
        }
    }

    @Test func savedRulesWithAPortOnLoopbackLoad() throws {
        var rules = rules
        rules.ports[0].addresses = [HostRules.loopback]
        let table = rules.filterTable
        try withNamespace { namespace in
            try namespace.run { try PacketFilter().replace(table) }
            #expect(try listing(namespace).contains { $0.contains("ip daddr 127.0.0.0/8 iif 0 ") })
            let script = "nft list ruleset | unshare --net nft --file - 2>&1 && echo loaded"
            #expect(try TestNetwork.output(of: ["sh", "-c", script], in: namespace).hasPrefix("loaded"))
        }
    }

    @Test func nftReadsTheIngressRoutersTableAsItIsMeant() throws {
        try withNamespace { namespace in
            let port = HostRules.Port(
                transport: .tcp, port: 8080, targetPort: 80, backends: [IPv4Address(10, 255, 0, 5)])
            let table = IngressRules(address: IPv4Address(10, 255, 1, 1), ports: [port]).filterTable
            try namespace.run { try PacketFilter().replace(table) }
            let lines = try listing(namespace)
            for expected in [
                "tcp . 8080 : goto port-8080-tcp", "dnat to 10.255.0.5:80", "oifname != \"gw0\" snat to 10.255.1.1",
                "ct state new ct status ! dnat drop", "iifname \"gw0\" ct state new drop",
            ] {
                #expect(lines.contains { $0.contains(expected) }, "\(expected)\n\(lines.joined(separator: "\n"))")
            }
        }
    }

    @Test func nftReadsTheIPv6TableAsItIsMeant() throws {
        try withNamespace { namespace in
            let network = BridgeNetwork(
                id: "net", bridge: "br-net", gateway: IPv4Prefix(address: IPv4Address(172, 30, 0, 1), length: 24),
                ipv6Gateway: IPv6Prefix("fd00:1::1/64"))
            let port = BridgeRules.Port(
                key: .init(transport: .tcp, port: 8080), target: IPv4Address(172, 30, 0, 2),
                ipv6Target: IPv6Address("fd00:1::2"), targetPort: 80)
            let table = try #require(BridgeRules(table: "martlet-test", networks: [network], ports: [port]).ipv6Table)
            let outcomes = try namespace.run { try (0..<2).map { _ in try PacketFilter().ensure(table) } }
            #expect(outcomes == [true, false])
            let lines = try listing(namespace)
            for expected in [
                "table ip6 martlet-test {", "tcp . 8080 : goto port-8080-tcp", "dnat to [fd00:1::2]:80",
                "ip6 saddr fd00:1::/64 oifname != \"br-net\" masquerade", "ip6 daddr ::1 accept",
                "oifname \"br-net\" iifname != \"br-net\" ct status ! dnat drop",
            ] {
                #expect(lines.contains { $0.contains(expected) }, "\(expected)\n\(lines.joined(separator: "\n"))")
            }
            try namespace.run { try PacketFilter().removeIfPresent("martlet-test", .ipv6) }
            #expect(try listing(namespace).isEmpty)
        }
    }

    @Test func aTableThatIsInPlaceIsKnownAndOneThatWasTouchedIsNot() throws {
        try withNamespace { namespace in
            let table = rules.filterTable
            let (first, second) = try namespace.run {
                let filter = try PacketFilter()
                return (try filter.ensure(table), try filter.ensure(table))
            }
            #expect(first && !second)
            _ = try TestNetwork.output(of: ["nft", "flush", "chain", "ip", "martlet-test", "published"], in: namespace)
            #expect(try namespace.run { try PacketFilter().ensure(table) })
            var other = rules
            other.ports.removeLast()
            let next = other.filterTable
            #expect(try namespace.run { try PacketFilter().ensure(next) })
            #expect(try !listing(namespace).contains { $0.contains("9000") })
            try namespace.run { try PacketFilter().remove("martlet-test") }
            #expect(try listing(namespace).isEmpty)
        }
    }

    /// A packet may meet two tables half and half while one replaces the other: now and then a connection found no host.
    @Test func whatNoServiceTakesIsRefusedOrSentAgain() throws {
        try withNamespace { namespace in
            let (served, unserved) = (IPv4Address(10, 0, 1, 2), IPv4Address(10, 0, 1, 4))
            let table = SandboxRules(services: [served: [IPv4Address(10, 0, 1, 3)], unserved: []]).filterTable
            try namespace.run { try PacketFilter().replace(table) }
            let text = try listing(namespace).joined(separator: "\n")
            for expected in ["\(served) : drop", "\(unserved) : goto refuse", "dnat to 10.0.1.3"] {
                #expect(text.contains(expected), "\(text)")
            }
        }
    }

    @Test func manyBackendsNeedSeveralMessages() throws {
        try withNamespace { namespace in
            let backends = (1...1500).map { IPv4Address(10, 1, 0, 0).advanced(by: $0) }
            let table = SandboxRules(services: [IPv4Address(10, 0, 1, 2): backends]).filterTable
            try namespace.run { try PacketFilter().replace(table) }
            #expect(try listing(namespace).contains { $0.contains("1499 : 10.1.5.220") })
        }
    }

    @Test func aRefusedTransactionLeavesWhatWasThere() throws {
        try withNamespace { namespace in
            let table = rules.filterTable
            let broken = FilterTable(
                name: "martlet-test", chains: [.init("only", [.init([.verdict(.jump("nowhere"))])])])
            try namespace.run { try PacketFilter().replace(table) }
            let before = try listing(namespace)
            let error = #expect(throws: OverlayError.self) {
                try namespace.run { try PacketFilter().replace(broken) }
            }
            #expect(error?.code == .kernelRefused)
            #expect(error?.message.hasPrefix("add a rule to chain only") == true)
            #expect(try listing(namespace) == before)
        }
    }
}
