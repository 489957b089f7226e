import Glibc
import Model
import Platform
import TestSupport
import Testing

@testable import Overlay

/// What a task and the host's firewall see of a connection that passes an ingress router.
@Suite(.enabled(if: Probe.canCreateNetworkNamespaces), .timeLimit(.minutes(15)))
struct ClientAddressTests {
    private static let router = "10.255.1.2"
    private static let reload =
        #"saved=$(nft list ruleset) && nft flush ruleset && echo "$saved" | nft -f - 2>&1 && echo loaded"#

    /// Applies a state in which only `web1` on the first host is ready, unless the connections are spread.
    private func apply(
        _ revision: UInt64, _ bed: TwoHosts, keepsAddresses: [Bool] = [true, true], isSpread: Bool = false
    ) async throws {
        let placements = TwoHosts.usual.filter { isSpread || $0.task != "web2" }
        for (index, state) in TwoHosts.states(of: bed.network, revision: revision, placements).enumerated() {
            var state = state
            for port in state.publishedPorts.indices {
                state.publishedPorts[port].keepsClientAddress = keepsAddresses[index]
                state.publishedPorts[port].isSpread = isSpread
            }
            #expect(try await bed.network.hosts[index].network.apply(state).problems.isEmpty)
        }
    }

    /// Connects by TCP and by UDP, which must give the same response.
    private func ask(_ address: IPv4Address, from namespace: NetworkNamespace) throws -> String {
        let response = try TestClient.askTCP(address, TwoHosts.published, in: namespace)
        let datagram = try TestClient.askUDP(address, TwoHosts.published, in: namespace)
        #expect(datagram == response)
        return response
    }

    @Test func aTaskSeesItsClientThroughAnotherNodeWithStrictReversePathFilters() async throws {
        try await TwoHosts.with { bed in
            let servers = [
                try TestServer("web1", in: bed.sandbox("web1")),
                try TestServer("outside", in: bed.second.namespace, port: 7000),
            ]
            defer { for server in servers { server.stop() } }
            let (first, second) = (bed.first, bed.second)
            let router = second.configuration.sandboxNamespace(IngressRules.sandboxID)
            for namespace in [first.namespace, second.namespace, router, bed.sandbox("web1")] {
                try namespace.run { try NamespaceSetting.set("ipv4/conf/all/rp_filter", "1") }
            }
            try await apply(2, bed)
            #expect(try ask(second.address, from: first.namespace) == "web1 \(first.address)")
            #expect(try ask(second.address, from: second.namespace) == "web1 \(second.address)")
            // These have no address that means anything on another node.
            #expect(try ask(.loopback, from: second.namespace) == "web1 \(Self.router)")
            #expect(try ask(second.address, from: bed.sandbox("client2")) == "web1 \(Self.router)")
            let outgoing = try TestClient.askTCP(second.address, 7000, in: bed.sandbox("web1"))
            #expect(outgoing == "outside \(first.address)")

            for host in bed.network.hosts { #expect(try await host.network.repair().isQuiet) }
            for namespace in [router, bed.sandbox("web1")] {
                try namespace.run { try PacketFilter().remove(ClientAddressRules.table) }
            }
            for host in bed.network.hosts { #expect(try await host.network.repair().repaired == 1) }
            #expect(try ask(second.address, from: first.namespace) == "web1 \(first.address)")
        }
    }

    /// A node on which the setting is off behaves like one of version 0.5.0.
    @Test func connectionsSurviveChangesOfTheSettingOnEitherNode() async throws {
        try await TwoHosts.with { bed in
            let server = try TestServer("web1", in: bed.sandbox("web1"))
            defer { server.stop() }
            let (client, entry) = (bed.first.namespace, bed.second.address)
            try await apply(2, bed, keepsAddresses: [false, false])
            let earlier = try TestClient.StreamClient(to: entry, TwoHosts.published, in: client)
            try await apply(3, bed)
            let later = try TestClient.StreamClient(to: entry, TwoHosts.published, in: client)
            for (step, setting) in [[true, false], [false, true], [false, false]].enumerated() {
                try await apply(4 + UInt64(step), bed, keepsAddresses: setting)
                #expect(try ask(entry, from: client) == "web1 \(Self.router)")
                let responses = [earlier.ask(), later.ask()]
                #expect(responses == ["web1 \(Self.router)", "web1 \(bed.first.address)"])
            }
        }
    }

    /// The second and the third client have the same conntrack zone.
    @Test(arguments: [TransportProtocol.udp, .tcp])
    func aClientIsNotTakenForAnEarlierOneThatTheRouterHasForgotten(_ transport: TransportProtocol) async throws {
        try await TwoHosts.with { bed in
            let server = try TestServer("web1", in: bed.sandbox("web1"))
            defer { server.stop() }
            let router = bed.second.configuration.sandboxNamespace(IngressRules.sandboxID)
            let clients = [IPv4Address(203, 0, 113, 7), IPv4Address(198, 51, 100, 5), IPv4Address(198, 18, 100, 5)]
            for client in clients {
                _ = try TestNetwork.output(
                    of: ["ip", "address", "add", "\(client)/32", "dev", "lo"], in: bed.first.namespace)
                _ = try TestNetwork.output(
                    of: ["ip", "route", "add", "\(client)/32", "via", "\(bed.first.address)"], in: bed.second.namespace)
            }
            func visit(from client: IPv4Address, port: UInt16, milliseconds: Int = 60_000) throws -> String {
                for namespace in [bed.first.namespace, bed.second.namespace, router] {
                    try namespace.run {
                        let tracked = try ConntrackSession()
                        try tracked.remove(try tracked.connections())
                    }
                }
                return try TestClient.ask(
                    bed.second.address, TwoHosts.published, by: transport, from: client, port, in: bed.first.namespace,
                    milliseconds: milliseconds)
            }
            try await apply(2, bed, keepsAddresses: [false, false])
            #expect(try visit(from: clients[0], port: 2001) == "web1 \(Self.router)")
            try await apply(3, bed)
            if Probe.program("nft") != nil {
                #expect(try TestNetwork.output(of: ["sh", "-c", Self.reload], in: bed.sandbox("web1")) == "loaded\n")
            }
            for client in clients { #expect(try visit(from: client, port: 2001) == "web1 \(client)") }

            // Without random ports, the next client meets the entry of the previous one.
            let keeping = FilterTable.Rule(
                .output(not: Sandbox.gatewayInterface) + .translateSource(to: try #require(IPv4Address(Self.router))))
            let table = FilterTable(name: "ports", chains: [.init("keep", .nat, .postrouting, priority: 0, [keeping])])
            try router.run { try PacketFilter().replace(table) }
            #expect(try visit(from: clients[1], port: 999) == "web1 \(clients[1])")
            if transport == .udp { #expect(try visit(from: clients[0], port: 999) == "web1 \(clients[0])") }
            let timeout = "error \(transport == .udp ? EAGAIN : EINPROGRESS)"
            #expect(try visit(from: clients[2], port: 999, milliseconds: 300) == timeout)
        }
    }

    @Test func aSpreadPortReachesLocalAndRemoteTasks() async throws {
        try await TwoHosts.with { bed in
            let servers = try ["web1", "web2"].map { try TestServer($0, in: bed.sandbox($0)) }
            defer { for server in servers { server.stop() } }
            try await apply(2, bed, isSpread: true)
            let responses = try (0..<4).map { _ in try ask(bed.second.address, from: bed.first.namespace) }
            #expect(responses.sorted() == ["web1", "web1", "web2", "web2"].map { "\($0) \(bed.first.address)" })
        }
    }

    @Test func aFirewallSeesTheContainersPortOnEveryNodeAlsoWithSavedRules() async throws {
        try await TwoHosts.with { bed in
            let server = try TestServer("web1", in: bed.sandbox("web1"))
            defer { server.stop() }
            try await apply(2, bed)
            let refusals = [TransportProtocol.tcp, .udp].map {
                FilterTable.Rule(.transport($0.number, destinationPort: 80) + [.reject(.portUnreachable)])
            }
            let firewall = FilterTable(
                name: "filter", chains: [.init("FORWARD", .filter, .forward, priority: 0, refusals)])
            for (host, other) in [(bed.first, bed.second), (bed.second, bed.first)] {
                if Probe.program("nft") != nil {
                    #expect(try TestNetwork.output(of: ["sh", "-c", Self.reload], in: host.namespace) == "loaded\n")
                }
                #expect(try ask(host.address, from: other.namespace) == "web1 \(other.address)")
                try host.namespace.run { try PacketFilter().replace(firewall) }
                #expect(try ask(host.address, from: other.namespace) == "refused")
                try host.namespace.run { try PacketFilter().remove(firewall.name) }
            }
        }
    }
}
