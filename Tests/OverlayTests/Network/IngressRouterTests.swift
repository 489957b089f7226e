import Glibc
import Model
import Platform
import TestSupport
import Testing

@testable import Overlay

/// Published ports without a task on the node that is asked.
@Suite(.enabled(if: Probe.canCreateNetworkNamespaces), .timeLimit(.minutes(15)))
struct IngressRouterTests {
    /// `web1` on the first host is left.
    private static let one: [TwoHosts.Placement] = [
        ("web1", 0, 11, true), ("client", 0, 13, false), ("client2", 1, 14, false),
    ]

    private static func apply(_ placements: [TwoHosts.Placement], _ revision: UInt64, _ bed: TwoHosts) async throws {
        for (host, state) in zip(bed.network.hosts, TwoHosts.states(of: bed.network, revision: revision, placements)) {
            #expect(try await host.network.apply(state).problems.isEmpty)
        }
    }

    @Test func theHostHasNoRouteButTheOneToItsGatewayBridge() async throws {
        try await TwoHosts.with { bed in
            for host in bed.network.hosts {
                let names = try host.namespace.run { () throws -> [String] in
                    let route = try RouteSession()
                    let names = Dictionary(uniqueKeysWithValues: try route.links().map { ($0.index, $0.name) })
                    return try route.routes(ofAllTables: true).compactMap { $0.link.flatMap { names[$0] } }
                }
                #expect(Set(names) == ["eth0", host.configuration.gatewayBridge])
            }
        }
    }

    /// A company's network may use the addresses of the ingress network, or of any other.
    @Test(arguments: [IPv4Address(10, 255, 0, 0), IPv4Address(10, 0, 1, 0)])
    func clientsWithAddressesOfAnOverlayNetworkAreAnswered(_ subnet: IPv4Address) async throws {
        try await TwoHosts.with { bed in
            let server = try TestServer("web1", in: bed.sandbox("web1"))
            defer { server.stop() }
            try await Self.apply(Self.one, 2, bed)
            for (host, last) in zip(bed.network.hosts, [201, 202]) {
                let address = IPv4Prefix(address: subnet.advanced(by: last), length: 24)
                try host.namespace.run {
                    let route = try RouteSession()
                    let link = try #require(try route.link(named: "eth0")).index
                    try route.perform(RouteSession.addAddress(address, to: link))
                }
            }
            // To the node with the task, and to the one without.
            for (address, place) in [(201, bed.second.namespace), (202, bed.first.namespace)] {
                let answer = try TestClient.askTCP(subnet.advanced(by: address), TwoHosts.published, in: place)
                #expect(answer.hasPrefix("web1"))
            }
        }
    }

    @Test func datagramsFollowTheTaskFromHostToHost() async throws {
        try await TwoHosts.with { bed in
            let servers = try ["web1", "web2"].map { try TestServer($0, in: bed.sandbox($0)) }
            defer { for server in servers { server.stop() } }
            // One flow that never rests.
            let client = try TestClient.DatagramClient(
                to: bed.second.address, TwoHosts.published, in: bed.first.namespace)
            #expect(try client.ask().hasPrefix("web2"))
            try await Self.apply(Self.one, 2, bed)
            #expect(try client.ask().hasPrefix("web1"))
            try await Self.apply(TwoHosts.usual, 3, bed)
            #expect(try client.ask().hasPrefix("web2"))
        }
    }

    /// A node of an earlier version had a leg of its own on the ingress network.
    @Test func theLegOfAnEarlierVersionIsReplaced() async throws {
        try await TwoHosts.with { bed in
            let server = try TestServer("web1", in: bed.sandbox("web1"))
            defer { server.stop() }
            let (host, leg) = (bed.second, bed.second.configuration.ingressLeg)
            let ingress = host.configuration.networkNamespace("ingress")
            try await host.network.releasePorts()
            try host.configuration.sandboxNamespace(IngressRules.sandboxID).remove()
            // The kernel takes the namespace apart in the background.
            let port = NodeNetworkConfiguration.overlayPort(IngressRules.sandboxID)
            try await eventually { try ingress.run { try RouteSession().link(named: port) } == nil }
            try host.namespace.run {
                let route = try RouteSession()
                let target = try ingress.descriptor()
                let address = IPv4Prefix(address: IPv4Address(10, 255, 1, 2), length: 16)
                try route.perform(
                    RouteSession.createVeth(
                        .init(name: leg, mac: MACAddress(derivedFrom: address.address)),
                        .init(name: "node0", namespace: target.rawValue), mtu: 1450))
                _ = try Segment.ensure(try #require(try route.link(named: leg)), has: address, mtu: 1450, route)
            }
            let successor = try NodeNetwork(host.configuration)
            let state = TwoHosts.states(of: bed.network, revision: 2, Self.one)[1]
            #expect(try await successor.apply(state).problems.isEmpty)
            #expect(try host.namespace.run { try RouteSession().link(named: leg) } == nil)
            #expect(try host.namespace.run { try PacketFilter().has(leg) } == false)
            #expect(try TestNetwork.output(of: ["ip", "route", "show", "type", "blackhole"], in: host.namespace) == "")
            let answer = try TestClient.askTCP(host.address, TwoHosts.published, in: bed.first.namespace)
            #expect(answer == "web1 10.255.1.2")
            try await successor.releasePorts()
        }
    }
}
