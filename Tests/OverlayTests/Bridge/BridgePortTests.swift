import Model
import Platform
import TestSupport
import Testing

@testable import Overlay

/// scenarios.md, Node networks and ports: what is published, to whom, and what becomes of it.
@Suite(
    .enabled(if: Probe.canCreateNetworkNamespaces, "needs root and network namespaces"), .timeLimit(.minutes(15)))
struct BridgePortTests {
    /// "ports, -p with address, range, udp".
    @Test func publishedPortsAnswerTheHostItsNeighboursAndContainers() async throws {
        try await BridgeBed.with { bed in
            let (web, ports) = try await bed.connect(
                "web", 2, [.init(.tcp, 80, 8080...8080), .init(.udp, 80, 8080...8080), .init(.tcp, 80)])
            let server = try TestServer("web", in: web)
            defer { server.stop() }
            let (other, _) = try await bed.connect("other", 3)
            #expect(ports.map(\.hostPort).prefix(2) == [8080, 8080])
            let chosen = try #require(ports.last?.hostPort)
            #expect(chosen >= 32_768)
            for port in [8080, chosen] {
                #expect(try TestClient.askTCP(bed.hostAddress, port, in: bed.neighbour) == "web 192.168.77.2")
                #expect(try TestClient.askTCP(.loopback, port, in: bed.host) == "web 172.30.0.1")
                #expect(try TestClient.askTCP(bed.hostAddress, port, in: other) == "web 172.30.0.1")
                #expect(try TestClient.askTCP(bed.hostAddress, port, in: web).hasPrefix("web"))
            }
            #expect(try TestClient.askUDP(bed.hostAddress, 8080, in: bed.neighbour) == "web 192.168.77.2")
            #expect(try TestClient.askTCP(BridgeBed.address(2), in: other) == "web 172.30.0.3")
        }
    }

    /// "-p 127.0.0.1:8080:80; a neighbour on the LAN sends packets for 127.0.0.1 to the node's MAC, or routes the bridge subnet
    /// through it", "a port that is not published".
    @Test func neighboursReachNeitherLoopbackNorWhatIsNotPublished() async throws {
        try await BridgeBed.with { bed in
            let loopback = BridgePortRequest(.tcp, 80, on: .loopback, 8080...8080)
            let (web, _) = try await bed.connect("web", 2, [loopback])
            let server = try TestServer("web", in: web)
            defer { server.stop() }
            #expect(try TestClient.askTCP(.loopback, 8080, in: bed.host) == "web 172.30.0.1")
            #expect(try TestClient.askTCP(bed.hostAddress, 8080, in: bed.neighbour) == "refused")
            try bed.run("ip route add 172.30.0.0/24 via \(bed.hostAddress)", in: bed.neighbour)
            let blocked = try TestClient.askTCP(BridgeBed.address(2), in: bed.neighbour, milliseconds: 500)
            #expect(!blocked.hasPrefix("web"))
            try bed.run(
                "ip link set lo down; sysctl -qw net.ipv4.conf.all.route_localnet=1; ip route add 127.0.0.1 via \(bed.hostAddress)",
                in: bed.neighbour)
            let stray = try TestClient.askTCP(.loopback, 8080, in: bed.neighbour, milliseconds: 500)
            #expect(!stray.hasPrefix("web"))
        }
    }

    /// "UDP client keeps its source port while the container restarts".
    @Test func aDatagramClientFollowsARestartedContainer() async throws {
        try await BridgeBed.with { bed in
            let port = BridgePortRequest(.udp, 80, 5000...5000)
            let first = try TestServer("first", in: try await bed.connect("web", 2, [port]).sandbox)
            let client = try TestClient.DatagramClient(to: bed.hostAddress, 5000, in: bed.neighbour)
            #expect(try client.ask() == "first 192.168.77.2")
            first.stop()
            try await bed.bridges.detach("web")
            // It goes on to send meanwhile.
            _ = try client.ask(milliseconds: 500)
            let second = try TestServer("second", in: try await bed.connect("web", 3, [port]).sandbox)
            defer { second.stop() }
            #expect(try client.ask() == "second 192.168.77.2")
        }
    }

    /// "Host port is taken", "its port is free at once".
    @Test func aTakenPortLeavesNothingBehind() async throws {
        try await BridgeBed.with { bed in
            let port = BridgePortRequest(.tcp, 80, 8080...8080)
            try await bed.connect("web", 2, [port])
            for address in [IPv4Address.any, .loopback] {
                let error = await #expect(throws: OverlayError.self) {
                    try await bed.connect(
                        "other", 3, [.init(.tcp, 81, 8081...8081), .init(.tcp, 80, on: address, 8080...8080)])
                }
                #expect(error?.message == "Bind for \(address):8080 failed: port is already allocated")
            }
            #expect(try bed.bridges.configuration.present().sandboxes == ["web"])
            #expect(try !bed.run("nft list ruleset", in: bed.host).contains("8081"))
            let holder = try TestServer("holder", in: bed.host, port: 8081)
            let error = await #expect(throws: OverlayError.self) {
                try await bed.connect("other", 3, [.init(.tcp, 80, 8081...8081)])
            }
            #expect(error?.message.hasPrefix("Bind for 0.0.0.0:8081 failed") == true)
            holder.stop()
            try await bed.bridges.detach("web")
            try await bed.connect("other", 3, [port])
            // The server itself stops in its own time.
            try await eventually { try bed.run("ss -Hltn sport = :8081", in: bed.host).isEmpty }
        }
    }

    /// "-p 8080:80 -p 8080:81": the second one would never answer.
    @Test func onePortOfTheHostIsNotPublishedTwice() async throws {
        try await BridgeBed.with { bed in
            let first = BridgePortRequest(.tcp, 80, 8080...8080)
            for address in [IPv4Address.any, .loopback] {
                let error = await #expect(throws: OverlayError.self) {
                    try await bed.connect("web", 2, [first, .init(.tcp, 81, on: address, 8080...8080)])
                }
                #expect(error?.message == "Bind for \(address):8080 failed: port is already allocated")
            }
            #expect(try bed.bridges.configuration.present().sandboxes.isEmpty)
            // The same number of another protocol is another port, and a range goes on to the next one.
            let ports = try await bed.connect(
                "web", 2, [first, .init(.udp, 80, 8080...8080), .init(.tcp, 81, 8080...8081)]
            ).ports
            #expect(ports.map(\.hostPort) == [8080, 8080, 8081])
        }
    }

    /// "-p 10000-11000:10000-11000/udp": under 5 s, no process or proxy for each port.
    @Test func aThousandPortsArePublishedAtOnce() async throws {
        try await BridgeBed.with { bed in
            let ports = (10_000...11_000 as ClosedRange<UInt16>).map { BridgePortRequest(.udp, $0, $0...$0) }
            // A busy machine takes longer for one as well, and holds this test up now and then, but not each time.
            try await eventually("1,001 ports take too long") {
                for id in ["one", "web"] { try await bed.bridges.detach(id) }
                let start = ContinuousClock.now
                try await bed.connect("one", 3, [.init(.udp, 53, 9_999...9_999)])
                let middle = ContinuousClock.now
                #expect(try await bed.connect("web", 2, ports).ports.count == 1_001)
                let time = ContinuousClock.now - middle
                print("1,001 ports published in \(time), one in \(middle - start)")
                return time < max(.seconds(5), (middle - start) * 50)
            }
            let web = bed.bridges.configuration.sandboxNamespace("web")
            let server = try TestServer("web", in: web, port: 11_000)
            defer { server.stop() }
            #expect(try TestClient.askUDP(bed.hostAddress, 11_000, in: bed.neighbour) == "web 192.168.77.2")
        }
    }
}
