import Glibc
import Platform
import TestSupport
import Testing

@testable import Overlay

/// scenarios.md, Node networks and ports: bridges and the rest of the host.
@Suite(
    .enabled(if: Probe.canCreateNetworkNamespaces, "needs root and network namespaces"), .timeLimit(.minutes(15)))
struct BridgeHostTests {
    /// "ufw denies all ... a DROP rule in DOCKER-USER for eth0 does close it".
    @Test(.enabled(if: Probe.hasProgram("iptables")))
    func otherFirewallsLetContainersThroughButAdministratorsDecide() async throws {
        try await BridgeBed.with { bed in
            try bed.run(
                "iptables -w -P FORWARD DROP; iptables -w -N DOCKER-USER; iptables -w -A FORWARD -j DOCKER-USER; "
                    + "iptables -w -A FORWARD -j REJECT", in: bed.host)
            try await bed.bridges.repair()
            let (web, _) = try await bed.connect("web", 2, [.init(.tcp, 80, 8080...8080)])
            let server = try TestServer("web", in: web)
            defer { server.stop() }
            #expect(try TestClient.askTCP(bed.hostAddress, 8080, in: bed.neighbour) == "web 192.168.77.2")
            try bed.run("iptables -w -I DOCKER-USER -i eth0 -j DROP", in: bed.host)
            for _ in 0..<2 {
                let closed = try TestClient.askTCP(bed.hostAddress, 8080, in: bed.neighbour, milliseconds: 500)
                #expect(!closed.hasPrefix("web"))
                try await bed.bridges.repair()
            }
        }
    }

    /// "firewall-cmd --reload, or iptables -F in all tables".
    @Test func deletedRulesAndInterfacesAreRestored() async throws {
        try await BridgeBed.with { bed in
            let (web, _) = try await bed.connect("web", 2, [.init(.tcp, 80, 8080...8080)])
            let server = try TestServer("web", in: web)
            defer { server.stop() }
            try bed.run("nft flush ruleset; ip link set br-net down; ip addr flush dev br-net", in: bed.host)
            #expect(try await bed.bridges.repair() > 0)
            #expect(try TestClient.askTCP(bed.hostAddress, 8080, in: bed.neighbour) == "web 192.168.77.2")
            #expect(try await bed.bridges.repair() == 0)
        }
    }

    /// "systemctl reload nftables", with rules of the host's own: who came before the repair has reached no container.
    @Test func clientsThatCameWhileTheRulesWereGoneAreNotLost() async throws {
        try await BridgeBed.with { bed in
            let (web, _) = try await bed.connect(
                "web", 2, [.init(.tcp, 80, 8080...8080), .init(.udp, 80, 8080...8080)])
            let server = try TestServer("web", in: web)
            defer { server.stop() }
            let own = "chain input { type filter hook input priority 0; ct state established accept; }"
            try bed.run("nft flush ruleset; nft 'table ip user { \(own); }'", in: bed.host)
            let datagrams = try TestClient.DatagramClient(to: bed.hostAddress, 8080, in: bed.neighbour)
            _ = try datagrams.ask(milliseconds: 500)
            let stream = try TestClient.StreamClient(to: bed.hostAddress, 8080, in: bed.neighbour, milliseconds: 500)
            #expect(try await bed.bridges.repair() > 0)
            #expect(try datagrams.ask() == "web 192.168.77.2")
            // Its SYN is sent again, and reaches the container.
            var answer = stream.ask()
            for _ in 0..<200 where answer == "error \(EAGAIN)" { answer = stream.ask() }
            #expect(answer.hasPrefix("web 192.168.77.2"))
        }
    }

    /// What a VPN client and its kill switch do.
    @Test(arguments: ["ip route replace default dev lo", "ip route del default"])
    func aContainersOwnDefaultRouteStays(_ change: String) async throws {
        try await BridgeBed.with { bed in
            let (web, _) = try await bed.connect("web", 2)
            let routes = try bed.run("ip link set lo up; \(change); ip route", in: web)
            #expect(!routes.contains("default via"))
            try await bed.bridges.repair()
            #expect(try bed.run("ip route", in: web) == routes)
        }
    }

    /// The VPN runs in the container or in its neighbour. Without one, the route follows the network that leads out.
    @Test(arguments: [
        ("ip route replace default dev lo", "default dev lo"),
        ("ip route replace default via 172.30.0.9", "default via 172.30.0.9"),
        ("ip route replace unreachable default", "unreachable default"), ("true", "default via 172.31.0.1"),
    ])
    func connectingANetworkReplacesOnlyMartletsDefaultRoute(change: String, expected: String) async throws {
        try await BridgeBed.with { bed in
            let (web, _) = try await bed.connect("web", 2)
            try bed.run("ip link set lo up; \(change)", in: web)
            let address = { IPv4Prefix(address: IPv4Address(172, 31, 0, $0), length: 24) }
            try await bed.bridges.add(BridgeNetwork(id: "other", bridge: "br-other", gateway: address(1)))
            let endpoints = [
                BridgeEndpoint(
                    networkID: "net", interface: "eth0", address: IPv4Prefix(address: BridgeBed.address(2), length: 24)),
                BridgeEndpoint(networkID: "other", interface: "eth1", address: address(2)),
            ]
            _ = try await bed.bridges.attach(BridgeSandbox(id: "web", endpoints: endpoints, exit: "other", ports: []))
            let routes = try bed.run("ip route show default", in: web)
            #expect(routes.hasPrefix(expected) && routes.trimmed.lines.count == 1, "\(routes)")
        }
    }

    /// Its transactions would cause the next repair, again and again.
    @Test func aRepairThatFindsNothingToDoMakesNoTransaction() async throws {
        try await BridgeBed.with { bed in
            try await bed.connect("web", 2, [.init(.tcp, 80, 8080...8080)])
            let firewall = "table ip user { chain forward { type filter hook forward priority 0; policy drop; }; }"
            try bed.run("nft '\(firewall)'", in: bed.host)
            #expect(try await bed.bridges.repair() > 0)
            let generation = try bed.host.run { try PacketFilter().generation() }
            #expect(try await bed.bridges.repair() == 0)
            let next = try bed.host.run { try PacketFilter().generation() }
            #expect(next == generation)
        }
    }

    /// By hand, or by a firewall that is loaded anew: nobody has to wait for the next repair.
    @Test(arguments: [
        "nft flush ruleset", "nft flush table ip $TABLE",
        "nft 'add table ip user; delete table ip user; "
            + "table ip user { chain forward { type filter hook forward priority 0; policy drop; }; }'",
    ])
    func publishedPortsOpenAgainByThemselves(after change: String) async throws {
        try await BridgeBed.with { bed in
            var configuration = BridgeBed.configuration(bed.network)
            configuration.repairInterval = .seconds(1_000_000)
            let watched = BridgeBed(network: bed.network, bridges: try BridgeNetworks(configuration))
            try await watched.bridges.add(BridgeBed.usual)
            let (web, _) = try await watched.connect("web", 2, [.init(.tcp, 80, 8080...8080)])
            let server = try TestServer("web", in: web)
            defer { server.stop() }
            for _ in 0..<2 {
                let output = try bed.run("TABLE=\(configuration.table); \(change) && echo changed", in: bed.host)
                #expect(output == "changed\n")
                try await eventually {
                    let answer = try TestClient.askTCP(bed.hostAddress, 8080, in: bed.neighbour, milliseconds: 500)
                    return answer == "web 192.168.77.2"
                }
            }
        }
    }

    /// A privileged container may do what it likes with its own interface.
    @Test func aContainerThatRenamedItsInterfaceKeepsNoOtherFromBeingRepaired() async throws {
        try await BridgeBed.with { bed in
            let (odd, _) = try await bed.connect("odd", 2)
            let (web, _) = try await bed.connect("web", 3, [.init(.tcp, 80, 8080...8080)])
            let server = try TestServer("web", in: web)
            defer { server.stop() }
            try bed.run("ip link set eth0 down; ip link set eth0 name lan0", in: odd)
            try bed.run("nft flush ruleset", in: bed.host)
            await #expect(throws: (any Error).self) { try await bed.bridges.repair() }
            #expect(try TestClient.askTCP(bed.hostAddress, 8080, in: bed.neighbour) == "web 192.168.77.2")
        }
    }

    /// The kernel removes a namespace later than it is told to, above all one that somebody still uses.
    @Test func containerIsConnectedAnewWhileItsFormerNamespaceIsThere() async throws {
        try await BridgeBed.with { bed in
            let (former, _) = try await bed.connect("web", 2)
            let user = try former.descriptor()
            try await bed.bridges.detach("web")
            let (web, _) = try await bed.connect("web", 3)
            #expect(try bed.run("ip -o -4 addr show eth0", in: web).contains("172.30.0.3/24"))
            #expect(user.rawValue >= 0)
        }
    }

    /// "Host interface has MTU 1400".
    @Test func containersHaveTheMTUOfTheWayOut() async throws {
        try await BridgeBed.with { bed in
            try bed.run("ip link set eth0 mtu 1400; ip route add default via 192.168.77.2", in: bed.host)
            try await bed.bridges.repair()
            let (web, _) = try await bed.connect("web", 2)
            #expect(try bed.run("ip link show eth0", in: web).contains("mtu 1400"))
        }
    }

    /// "VPN holds 172.20.0.0/16, then 40 networks are created".
    @Test func subnetsKeepAwayFromTheHostsRoutes() async throws {
        try await BridgeBed.with { bed in
            try bed.run("ip route add 172.20.0.0/16 via 192.168.77.2", in: bed.host)
            var taken: [IPv4Prefix] = []
            for _ in 0..<40 { taken.append(try await bed.bridges.freeSubnet(avoiding: taken)) }
            let foreign = [IPv4Prefix("172.20.0.0/16"), IPv4Prefix("192.168.77.0/24"), BridgeBed.subnet]
            for subnet in taken { #expect(!foreign.contains { $0?.overlaps(subnet) == true }) }
            let all = BridgeConfiguration.defaultPools.map(\.base)
            let error = await #expect(throws: OverlayError.self) { try await bed.bridges.freeSubnet(avoiding: all) }
            #expect(error?.message.hasPrefix("all predefined address pools have been fully subnetted") == true)
        }
    }

    /// "Host also runs KVM guests on br0": only our own bridges are filtered.
    @Test func guestsOnOtherBridgesReachTheirNetwork() async throws {
        try await BridgeBed.with { bed in
            let guest = try NetworkNamespace.create(at: "\(bed.network.directory)/guest")
            defer { try? guest.remove() }
            try bed.run(
                "ip link add br0 type bridge; ip addr add 10.9.0.1/24 dev br0; ip link set br0 up; "
                    + "ip link add tap0 type veth peer name tap1; ip link set tap0 master br0 up", in: bed.host)
            try bed.host.run {
                let route = try RouteSession()
                let target = try guest.descriptor()
                let link = try #require(try route.link(named: "tap1"))
                try route.perform(RouteSession.move(link.index, toNamespace: target.rawValue))
            }
            try bed.run(
                "ip addr add 10.9.0.2/24 dev tap1; ip link set tap1 up; ip route add default via 10.9.0.1", in: guest)
            try bed.run("ip route add 10.9.0.0/24 via \(bed.hostAddress)", in: bed.neighbour)
            let outside = try TestServer("outside", in: bed.neighbour)
            let inside = try TestServer("guest", in: guest)
            defer {
                outside.stop()
                inside.stop()
            }
            #expect(try TestClient.askTCP(IPv4Address(192, 168, 77, 2), in: guest) == "outside 10.9.0.2")
            #expect(try TestClient.askTCP(IPv4Address(10, 9, 0, 2), in: bed.neighbour) == "guest 192.168.77.2")
        }
    }

    /// A container that only networks of the cluster lead out of.
    @Test func portsLeadToWhereTheHostReachesTheContainerOtherwise() async throws {
        try await BridgeBed.with { bed in
            let (other, _) = try await bed.connect("other", 2)
            let server = try TestServer("web", in: other)
            defer { server.stop() }
            let ports = [BridgePortRequest(.tcp, 80, 8080...8080)]
            let web = BridgeSandbox(id: "web", endpoints: [], exit: nil, ports: ports)
            #expect(try await bed.bridges.attach(web).ports == [])
            var reached = web
            reached.address = BridgeBed.address(2)
            #expect(try await bed.bridges.attach(reached).ports.map(\.hostPort) == [8080])
            #expect(try TestClient.askTCP(bed.hostAddress, 8080, in: bed.neighbour) == "web 192.168.77.2")
            try await bed.bridges.detach("web")
            #expect(try TestClient.askTCP(bed.hostAddress, 8080, in: bed.neighbour) == "refused")
        }
    }

    /// "docker network create --ipv6 --subnet ff05::/64", or any with IPv6 on a host that has none.
    @Test func aNetworkThatCannotBeMadeLeavesNoBridge() async throws {
        try await BridgeBed.with { bed in
            let impossible = BridgeNetwork(
                id: "six", bridge: "br-six", gateway: IPv4Prefix(address: IPv4Address(172, 29, 0, 1), length: 24),
                ipv6Gateway: IPv6Prefix("ff05::1/64"))
            await #expect(throws: (any Error).self) { try await bed.bridges.add(impossible) }
            let links = try bed.run("ip -o link", in: bed.host)
            #expect(!links.contains("br-six"))
            #expect(try bed.bridges.configuration.present().bridges == ["br-net"])
        }
    }

    @Test func networksAreKeptApart() async throws {
        try await BridgeBed.with { bed in
            var inner = BridgeNetwork(
                id: "inner", bridge: "br-inner", gateway: IPv4Prefix(address: IPv4Address(172, 31, 0, 1), length: 24))
            inner.isInternal = true
            try await bed.bridges.add(inner)
            let (web, _) = try await bed.connect("web", 2)
            let secret = try await bed.bridges.attach(
                BridgeSandbox(
                    id: "secret",
                    endpoints: [
                        .init(
                            networkID: "inner", interface: "eth0",
                            address: IPv4Prefix(address: IPv4Address(172, 31, 0, 2), length: 24))
                    ], exit: nil))
            let server = try TestServer("secret", in: .open(secret.path))
            let outside = try TestServer("outside", in: bed.neighbour)
            defer {
                server.stop()
                outside.stop()
            }
            let way = IPv4Address(172, 31, 0, 2)
            #expect(try !TestClient.askTCP(way, in: web, milliseconds: 500).hasPrefix("secret"))
            #expect(try TestClient.askTCP(way, in: bed.host) == "secret 172.31.0.1")
            // Outgoing connections have the host's address.
            #expect(try TestClient.askTCP(IPv4Address(192, 168, 77, 2), in: web) == "outside 192.168.77.1")
            try bed.run("ip route add default via 172.31.0.1", in: .open(secret.path))
            let blocked = try TestClient.askTCP(
                IPv4Address(192, 168, 77, 2), in: .open(secret.path), milliseconds: 500)
            #expect(!blocked.hasPrefix("outside"))
        }
    }

    /// "engine killed and started": the next process takes up what runs, and removes the rest.
    @Test func theNextProcessGoesOn() async throws {
        try await BridgeBed.with { bed in
            let server = try TestServer("web", in: try await bed.connect("web", 2).sandbox)
            defer { server.stop() }
            try await bed.connect("gone", 3)
            var other = BridgeBed.usual
            other.id = "old"
            other.bridge = "br-old"
            other.gateway = IPv4Prefix(address: IPv4Address(172, 29, 0, 1), length: 24)
            try await bed.bridges.add(other)
            let next = BridgeBed(
                network: bed.network, bridges: try BridgeNetworks(BridgeBed.configuration(bed.network)))
            try await next.bridges.add(BridgeBed.usual)
            try await next.connect("web", 2, [.init(.tcp, 80, 8080...8080)])
            try await next.bridges.sweep(keeping: ["web"])
            #expect(try next.bridges.configuration.present().sandboxes == ["web"])
            #expect(try !next.run("ip link", in: bed.host).contains("br-old"))
            #expect(try TestClient.askTCP(bed.hostAddress, 8080, in: bed.neighbour) == "web 192.168.77.2")
        }
    }

    /// "upgrade of the daemon on a busy host": a client gets a published port from the kernel while nobody holds it.
    @Test func aPortThatWasTakenMeanwhileDoesNotCutARunningContainerOff() async throws {
        try await BridgeBed.with { bed in
            let port = BridgePortRequest(.tcp, 80, 8080...8080)
            let server = try TestServer("web", in: try await bed.connect("web", 2, [port]).sandbox)
            defer { server.stop() }
            // The former one goes on to hold the port, as another program would.
            let next = BridgeBed(
                network: bed.network, bridges: try BridgeNetworks(BridgeBed.configuration(bed.network)))
            try await next.bridges.add(BridgeBed.usual)
            await #expect(throws: OverlayError.self) { try await next.connect("web", 2, [port]) }
            try await next.bridges.sweep(keeping: ["web"])
            #expect(try TestClient.askTCP(BridgeBed.address(2), in: bed.host) == "web 172.30.0.1")
            let endpoint = BridgeEndpoint(
                networkID: "net", interface: "eth0", address: IPv4Prefix(address: BridgeBed.address(2), length: 24))
            let web = BridgeSandbox(id: "web", endpoints: [endpoint], exit: "net", ports: [port])
            #expect(try await next.bridges.attach(web, isRunning: true).ports.map(\.hostPort) == [8080])
            #expect(try TestClient.askTCP(bed.hostAddress, 8080, in: bed.neighbour) == "web 192.168.77.2")
        }
    }

    /// "engine killed and started" under load: no connection is refused meanwhile.
    @Test func publishedPortsAnswerWhileTheNextProcessTakesOver() async throws {
        try await BridgeBed.with { bed in
            let port = BridgePortRequest(.tcp, 80, 8080...8080)
            let server = try TestServer("web", in: try await bed.connect("web", 2, [port]).sandbox)
            defer { server.stop() }
            let next = try BridgeNetworks(BridgeBed.configuration(bed.network))
            let failures = try await next.add([BridgeBed.usual], keepingRules: true)
            #expect(failures.isEmpty)
            #expect(try TestClient.askTCP(bed.hostAddress, 8080, in: bed.neighbour) == "web 192.168.77.2")
            let endpoint = BridgeEndpoint(
                networkID: "net", interface: "eth0", address: IPv4Prefix(address: BridgeBed.address(2), length: 24))
            let web = BridgeSandbox(id: "web", endpoints: [endpoint], exit: "net", ports: [port])
            _ = try await next.attach(web, isRunning: true)
            try await next.sweep(keeping: ["web"])
            #expect(try TestClient.askTCP(bed.hostAddress, 8080, in: bed.neighbour) == "web 192.168.77.2")
            // From now on the rules are its own.
            try await next.detach("web")
            #expect(try !bed.run("nft list ruleset", in: bed.host).contains("port-8080"))
        }
    }

    @Test func nothingIsLeftAfterRemoval() async throws {
        let network = try TestNetwork(hosts: 1)
        let host = network.hosts[0].namespace
        let footprint = "ip -o link | sed 's/@.*//'; ip route; nft list ruleset; sysctl net.ipv4.ip_forward"
        _ = try TestNetwork.output(
            of: ["nft", "table ip user { chain forward { type filter hook forward priority 0; policy drop; }; }"],
            in: host)
        let before = try TestNetwork.output(of: ["sh", "-c", footprint], in: host)
        let bed = BridgeBed(network: network, bridges: try BridgeNetworks(BridgeBed.configuration(network)))
        try await bed.bridges.add(BridgeBed.usual)
        try await bed.connect("web", 2, [.init(.tcp, 80, 8080...8080)])
        #expect(try TestNetwork.output(of: ["sh", "-c", footprint], in: host) != before)
        // The descriptor keeps the namespace alive, as a connection does that is still closing.
        let held = try BridgeBed.configuration(network).sandboxNamespace("web").descriptor()
        try BridgeBed.configuration(network).removeAll()
        #expect(try TestNetwork.output(of: ["sh", "-c", footprint], in: host) == before)
        withExtendedLifetime(held) {}
        #expect(try BridgeConfiguration.engines(in: network.directory).isEmpty)
        await network.tearDown()
    }
}
