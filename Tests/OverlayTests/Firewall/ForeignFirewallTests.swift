import Model
import Platform
import TestSupport
import Testing

@testable import Overlay

/// Firewalls that others set up on a host, as their own programs make them.
@Suite(
    .enabled(if: Probe.canCreateNetworkNamespaces && Probe.hasProgram("nft") && Probe.hasProgram("iptables-legacy")),
    // Their programs take turns on the whole machine, and the product does not wait long for its turn.
    .serialized, .timeLimit(.minutes(15)))
struct ForeignFirewallTests {
    /// What sets the firewall up, and what shows it.
    struct Firewall: CustomTestStringConvertible, Sendable {
        var testDescription: String
        var setup: String
        var listing = "nft list ruleset"
    }

    /// As `firewalld` 1.3 has it: the chain that a jump leads to denies first.
    private static let firewalld = """
        nft 'table inet firewalld {
            chain zone { ct state new tcp dport 22 accept; }
            chain policies { iifname "eth0" jump zone; iifname "eth0" reject with icmpx admin-prohibited; jump zone; reject; }
            chain forward {
                type filter hook forward priority filter + 10; policy accept;
                ct state { established, related } accept
                iifname "lo" accept
                jump policies
                ct state invalid drop
                reject with icmpx admin-prohibited
            }
        }'
        """

    static let firewalls = [
        Firewall(testDescription: "firewalld", setup: firewalld),
        Firewall(
            testDescription: "an interface map",
            setup: """
                nft 'table ip user {
                    chain lan { reject; }
                    chain forward { type filter hook forward priority 0; iifname vmap { "eth0" : jump lan, "lo" : accept }; reject; }
                }'
                """),
        Firewall(
            testDescription: "iptables in nftables",
            setup: "iptables-nft -A FORWARD -m conntrack --ctstate NEW -j REJECT; iptables-nft -A FORWARD -j REJECT"),
        Firewall(
            testDescription: "iptables-legacy", setup: "iptables-legacy -w -A FORWARD -j REJECT",
            listing: "iptables-legacy -w -S"),
        Firewall(
            testDescription: "iptables-legacy that drops the rest", setup: "iptables-legacy -w -P FORWARD DROP",
            listing: "iptables-legacy -w -S"),
    ]

    @Test(arguments: firewalls) func containersAndPublishedPortsGetThrough(_ firewall: Firewall) async throws {
        try await TwoHosts.with { bed in
            let servers = [
                try TestServer("web1", in: bed.sandbox("web1")),
                try TestServer("outside", in: bed.second.namespace, port: 7000),
            ]
            defer { for server in servers { server.stop() } }
            let host = bed.first
            func shell(_ text: String) throws -> String {
                try TestNetwork.output(of: ["sh", "-c", text], in: host.namespace)
            }
            func published(within milliseconds: Int = TestClient.patience) throws -> String {
                try TestClient.askTCP(
                    host.address, TwoHosts.published, in: bed.second.namespace, milliseconds: milliseconds)
            }
            func outside(within milliseconds: Int = TestClient.patience) throws -> String {
                try TestClient.askTCP(
                    bed.second.address, 7000, in: bed.sandbox("client"), milliseconds: milliseconds)
            }
            _ = try shell(firewall.setup)
            #expect(try published(within: 500) != "web1 \(bed.second.address)")
            #expect(try outside(within: 500) != "outside \(host.address)")

            let report = try await host.network.repair()
            #expect(report.repaired == 1 && report.problems.isEmpty, "\(report)")
            #expect(try published() == "web1 \(bed.second.address)")
            #expect(try outside() == "outside \(host.address)")
            #expect(try await host.network.repair().isQuiet)

            // Nothing of ours is left in it when the node leaves.
            #expect(try shell(firewall.listing).contains(host.configuration.gatewayBridge))
            try await host.network.removeAll()
            #expect(try !shell(firewall.listing).contains("mgw-"))
        }
    }

    /// The rules have the shape of firewalld 2.3 with two interfaces in the zone `trusted`.
    @Test func theZonesOfFirewalldDecideWhichBridgesAreDenied() async throws {
        let rules = """
            nft 'table inet firewalld {
                chain public { oifname "eth0" ip saddr 192.0.2.1 accept; }
                chain trusted { oifname "mgw-*" accept; }
                chain policies {
                    ip saddr 192.0.2.9 accept
                    iifname "eth0" jump public; iifname "eth0" reject
                    iifname "mgw-*" oifname "eth0" accept
                    iifname "mgw-*" jump trusted; iifname "mgw-*" accept
                    iifname "br-1" jump trusted; iifname "br-1" accept
                    oifname "eth0" jump public; oifname "eth0" reject
                    jump public; reject
                }
                chain forward {
                    type filter hook forward priority filter + 10; policy accept;
                    ct state { established, related } accept
                    ct status dnat accept
                    iifname "lo" accept
                    ct state invalid drop
                    jump policies
                    reject
                }
            }'
            """
        try await TwoHosts.with { bed in
            let namespace = bed.first.namespace
            _ = try TestNetwork.output(of: ["sh", "-c", rules], in: namespace)
            let denied = try namespace.run { () throws -> [String] in
                let chains = try #require(try PacketFilter().foreignTables().first { $0.table.name == "firewalld" })
                    .chains
                let forward = try #require(chains["forward"])
                return ["mgw-abc", "br-1", "br-12", "eth0"].filter { !forward.accepts(from: $0, among: chains) }
            }
            #expect(denied == ["br-12", "eth0"])
        }
    }

    @Test(arguments: [
        "nft 'table ip user { chain forward { type filter hook forward priority 0; tcp dport 80 drop; reject; }; }'",
        "iptables-legacy -w -A FORWARD -p tcp --dport 80 -j DROP; iptables-legacy -w -A FORWARD -j REJECT",
    ])
    func operatorsDenyRulesStayEffective(_ setup: String) async throws {
        try await TwoHosts.with { bed in
            let server = try TestServer("web1", in: bed.sandbox("web1"))
            defer { server.stop() }
            _ = try TestNetwork.output(of: ["sh", "-c", setup], in: bed.first.namespace)
            #expect(try await bed.first.network.repair().repaired == 1)
            let place = bed.second.namespace
            #expect(try TestClient.askUDP(bed.first.address, TwoHosts.published, in: place).hasPrefix("web1"))
            let answer = try TestClient.askTCP(bed.first.address, TwoHosts.published, in: place, milliseconds: 500)
            #expect(!answer.hasPrefix("web1"))
        }
    }
}
