import Model
import Platform
import TestSupport
import Testing

@testable import Overlay

struct StaleFlowsTests {
    private static let udp = TransportProtocol.udp.number
    private static let tcp = TransportProtocol.tcp.number

    @Test(arguments: [
        // To a service's address: to a backend, to one that left, and from before there was a service.
        ("10.0.1.2", "10.0.1.11", false), ("10.0.1.2", "10.0.1.12", true), ("10.0.1.2", "10.0.1.2", true),
        // To a service without backends, and to what is no service.
        ("10.0.1.3", "10.0.1.11", true), ("10.0.1.11", "10.0.1.11", false), ("127.0.0.11", "127.0.0.11", false),
    ])
    func aFlowThroughAServicesAddressMustLeadToOneOfItsBackends(
        _ destination: String, _ answers: String, _ isStale: Bool
    ) throws {
        let rules = SandboxRules(services: [
            IPv4Address(10, 0, 1, 2): [IPv4Address(10, 0, 1, 11)], IPv4Address(10, 0, 1, 3): [],
        ])
        let flow = StaleFlows.Flow(
            transport: Self.udp, originalDestination: try #require(IPv4Address(destination)),
            replySource: try #require(IPv4Address(answers)))
        #expect(rules.isStale(flow) == isStale)
    }

    @Test(arguments: [
        // To a backend, to one that left, to the former target port, to another port's backend.
        (udp, "192.0.2.1:8080", "172.20.0.2:80", false), (udp, "192.0.2.1:8080", "172.20.0.9:80", true),
        (udp, "192.0.2.1:8080", "172.20.0.2:81", true), (udp, "192.0.2.1:8080", "172.20.0.7:80", true),
        (udp, "127.0.0.1:8080", "172.20.0.7:80", true), (udp, "192.0.2.1:9090", "172.20.0.7:90", false),
        // Sent since before the port was published.
        (udp, "192.0.2.1:8080", "192.0.2.1:8080", true), (udp, "127.0.0.1:8080", "127.0.0.1:8080", true),
        // A port that is published no more, or for another protocol only.
        (udp, "192.0.2.1:7070", "172.20.0.2:80", true), (tcp, "192.0.2.1:9090", "172.20.0.7:90", true),
        // None of ours: other services of the host, and what only passes through.
        (udp, "192.0.2.1:53", "192.0.2.1:53", false), (udp, "198.51.100.1:8080", "198.51.100.1:8080", false),
        (udp, "192.0.2.1:500", "192.168.9.9:500", false),
        // A port on 127.0.0.1 alone, which was open to others.
        (udp, "127.0.0.1:6060", "172.20.0.7:60", false), (udp, "192.0.2.1:6060", "172.20.0.7:60", true),
    ])
    func aFlowToAPublishedPortMustLeadWhereANewOneWould(
        _ transport: UInt8, _ destination: String, _ answers: String, _ isStale: Bool
    ) throws {
        let routes = PublishedRoutes(
            [
                .init(transport: .udp, port: 8080, targetPort: 80, backends: [IPv4Address(172, 20, 0, 2)]),
                .init(transport: .udp, port: 9090, targetPort: 90, backends: [IPv4Address(172, 20, 0, 7)]),
                .init(
                    transport: .udp, port: 6060, targetPort: 60, backends: [IPv4Address(172, 20, 0, 7)],
                    addresses: [PortAddresses.loopback]),
            ], on: [IPv4Address(192, 0, 2, 1), IPv4Address(172, 20, 0, 1)],
            backendsIn: IPv4Prefix(address: IPv4Address(172, 20, 0, 0), length: 16))
        func parts(_ text: String) throws -> (IPv4Address, UInt16) {
            let parts = text.split(separator: ":")
            return (try #require(IPv4Address(String(parts[0]))), try #require(UInt16(parts[1])))
        }
        let (to, from) = (try parts(destination), try parts(answers))
        let flow = StaleFlows.Flow(
            transport: transport, originalDestination: to.0, originalPort: to.1, replySource: from.0,
            replyPort: from.1)
        #expect(routes.isStale(flow) == isStale)
    }

    @Test(arguments: [
        // More backends leave nothing behind; one that goes does, and so does the first one: what was sent before led nowhere.
        ([2], [2, 3], false), ([2, 3], [3], true), ([2], [3], true), ([], [2], true), ([2], [], true), ([], [], false),
    ])
    func flowsAreLookedForWhereABackendWasLost(_ former: [UInt8], _ next: [UInt8], _ mayBeLeft: Bool) {
        func port(_ backends: [UInt8], _ transport: TransportProtocol = .tcp, target: UInt16 = 80) -> HostRules.Port {
            .init(
                transport: transport, port: 8080, targetPort: target,
                backends: backends.map { IPv4Address(172, 20, 0, $0) })
        }
        let other = port([9], .udp)
        #expect(
            HostRules.Port.stale(after: [port(former), other], now: [port(next), other]) == (mayBeLeft ? [.tcp] : []))
        #expect(HostRules.Port.stale(after: [port(next)], now: [port(next, target: 81)]) == [.tcp])
        var local = port(next)
        local.addresses = [PortAddresses.loopback]
        #expect(HostRules.Port.stale(after: [port(next)], now: [local]) == [.tcp], "closed for others")
        #expect(HostRules.Port.stale(after: [port(next)], now: [port(next), other]) == [.udp], "a new port")
        #expect(HostRules.Port.stale(after: [port(next), other], now: [port(next)]) == [.udp], "a port less")
    }

    @Test func onlyUDPSocketsBeyondTheLoopbackInterfaceMakeALookNecessary() {
        let title = "   sl  local_address rem_address   st tx_queue rx_queue tr tm->when\n"
        let resolver = "  813: 0B00007F:9C45 00000000:0000 07 00000000:00000000 00:00000000\n"
        let mapped = "  814: 0000000000000000FFFF00000B00007F:9C45 00000000000000000000000000000000:0000 07\n"
        let client = "  900: 0D01000A:D903 0201000A:0050 01 00000000:00000000 00:00000000\n"
        #expect(!DatagramUse.hasOutwardSocket(title))
        #expect(!DatagramUse.hasOutwardSocket(title + resolver + mapped))
        #expect(DatagramUse.hasOutwardSocket(title + resolver + client))
        #expect(DatagramUse.hasOutwardSocket(title + "damaged\n"))

        let legs = "Inter-|   Receive\n face |bytes\n    lo:  0 0\n  eth0: 12 3\n   gw0: 1 1\n"
        #expect(!DatagramUse.hasForeignInterface(legs))
        #expect(DatagramUse.hasForeignInterface(legs + "docker0: 0 0\n"))
    }
}

@Suite(.enabled(if: Probe.canCreateNetworkNamespaces), .timeLimit(.minutes(15)))
struct FlowFailoverTests {
    /// Nobody has told the client's host that the other one is gone.
    @Test func aConnectionToAHostWithoutPowerGoesToAnotherAfterASecond() async throws {
        try await TwoHosts.with { bed in
            let server = try TestServer("web1", in: bed.sandbox("web1"))
            defer { server.stop() }
            try Self.cutOff(bed.second)
            let client = bed.sandbox("client")
            for _ in 0..<3 {
                let answer = try TestClient.askTCP(TwoHosts.virtual, in: client)
                #expect(answer == "web1 10.0.1.13")
            }
        }
    }

    @Test func aHalfOpenConnectionToAPublishedPortGoesToABackendThatIsLeft() async throws {
        try await TwoHosts.with { bed in
            let server = try TestServer("web2", in: bed.sandbox("web2"))
            defer { server.stop() }
            // The replica on the first host hears nothing.
            try bed.sandbox("web1").run {
                try PacketFilter().replace(
                    FilterTable(name: "deaf", chains: [.init("input", .filter, .input, priority: 0, [], policy: .drop)])
                )
            }
            let (first, outside) = (bed.first, bed.second.namespace)
            async let answer = runOnThread(named: "client") {
                try TestClient.askTCP(
                    first.address, TwoHosts.published, in: outside, milliseconds: 2 * TestClient.patience)
            }
            try await eventually {
                try first.namespace.run {
                    try ConntrackSession().connections().contains {
                        $0.originalPort == TwoHosts.published && !$0.isAnswered
                    }
                }
            }
            let next = TwoHosts.states(
                of: bed.network, revision: 2,
                [("web2", 1, 12, true), ("client", 0, 13, false), ("client2", 1, 14, false)])
            for (host, state) in zip(bed.network.hosts, next) { try await host.network.apply(state) }
            #expect(try await answer == "web2 10.255.1.1")
        }
    }

    @Test func datagramsSentSinceBeforeThePortWasPublishedArrive() async throws {
        try await TwoHosts.with { bed in
            let server = try TestServer("web1", in: bed.sandbox("web1"))
            defer { server.stop() }
            let (first, port) = (bed.first, UInt16(9100))
            let flow = try TestClient.DatagramClient(to: first.address, port, in: bed.second.namespace)
            #expect(try flow.ask() == "refused")
            var state = bed.states[0]
            state.revision = 2
            state.publishedPorts.append(PublishedPort(serviceID: "web", transport: .udp, port: port, targetPort: 80))
            try await first.network.apply(state)
            #expect(try flow.ask() == "web1 \(bed.second.address)")
        }
    }

    private static func cutOff(_ host: TestNetwork.Host) throws {
        try host.namespace.run {
            let route = try RouteSession()
            try route.perform(RouteSession.deleteLink(try #require(try route.link(named: "eth0"))))
        }
    }
}
