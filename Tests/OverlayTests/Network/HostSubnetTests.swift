import Glibc
import Model
import Platform
import TestSupport
import Testing

@testable import Overlay

@Suite(.timeLimit(.minutes(15))) struct HostSubnetTests {
    private static func prefix(_ text: String) throws -> IPv4Prefix { try #require(IPv4Prefix(text)) }

    private static func subnet(_ text: String, _ interface: String? = "eth0") throws -> HostSubnet {
        HostSubnet(prefix: try prefix(text), interface: interface)
    }

    @Test func defaultRoutesAndWhatLiesWithinOthersAreLeftOut() throws {
        let subnets = try [
            "10.8.1.0/24", "0.0.0.0/0", "0.0.0.0/1", "128.0.0.0/1", "10.8.0.0/16", "127.0.0.0/8", "169.254.0.0/16",
            "192.0.2.1/32",
        ].map { try Self.subnet($0) }
        #expect(HostSubnet.distinct(subnets).map(\.prefix.description) == ["10.8.0.0/16", "192.0.2.1/32"])
        let many = (0..<1000).map {
            HostSubnet(prefix: IPv4Prefix(address: IPv4Address(192, 0, 2, 0).advanced(by: $0 * 4), length: 30))
        }
        #expect(HostSubnet.distinct(many).count == HostSubnet.limit)
    }

    @Test func aConflictNamesTheNetworkAndWhatItHides() throws {
        let network = OverlayNetwork(
            id: "n", name: "shop", vni: 5000, subnet: try Self.prefix("10.8.3.0/24"), gateway: IPv4Address(10, 8, 3, 1))
        let gateway = try Self.prefix("172.18.0.1/16")
        func conflicts(_ subnets: [HostSubnet]) -> [String] {
            HostSubnet.conflicts(of: [network], gateway: gateway, on: "mgw-abc", with: subnets)
        }
        #expect(conflicts([try Self.subnet("172.18.0.0/16", "mgw-abc"), try Self.subnet("10.9.0.0/16")]).isEmpty)
        #expect(
            conflicts([try Self.subnet("10.8.0.0/16", "tun0")]) == [
                "network shop (10.8.3.0/24) overlaps 10.8.0.0/16, which the host reaches through tun0, so its containers "
                    + "cannot reach that"
            ])
        #expect(
            conflicts([try Self.subnet("10.8.3.53/32", nil)]) == [
                "network shop (10.8.3.0/24) overlaps the host's name server 10.8.3.53, so its containers cannot query it "
                    + "directly; names are still resolved"
            ])
        #expect(conflicts([try Self.subnet("172.16.0.0/12", "tun0")]).first?.contains("gateway-pool") == true)
    }

    private static func addRoute(_ text: String, in namespace: NetworkNamespace) throws {
        let destination = try prefix(text)
        try namespace.run {
            let route = try RouteSession()
            let link = try #require(try route.link(named: "eth0")).index
            try route.perform(RouteSession.replaceRoute(Route(destination: destination, gateway: nil, link: link)))
        }
    }

    @Test(.enabled(if: Probe.canCreateNetworkNamespaces && Probe.hasProgram("ip")))
    func aNewBridgeKeepsAwayFromAllThatTheHostUses() async throws {
        let network = try TestNetwork(hosts: 1)
        let host = network.hosts[0]
        do {
            try Self.addRoute("172.16.0.0/16", in: host.namespace)
            // A table of its own, as VPNs have it.
            _ = try TestNetwork.output(
                of: ["ip", "route", "add", "172.17.0.0/16", "dev", "eth0", "table", "51820"], in: host.namespace)
            var configuration = host.configuration
            configuration.nameServers = { [IPv4Address(172, 18, 255, 53)] }
            let overlay = OverlayNetwork(
                id: "n", name: "shop", vni: 5000, subnet: try Self.prefix("172.19.4.0/24"),
                gateway: IPv4Address(172, 19, 4, 1))
            let node = try NodeNetwork(configuration)
            let report = try await node.apply(NetworkState(revision: 1, networks: [overlay]))
            #expect(report.problems.isEmpty)
            #expect(await node.gateway?.address.description == "172.20.0.1/16")

            // A route that comes later is reported, and nothing moves.
            try Self.addRoute("172.16.0.0/12", in: host.namespace)
            let later = try await node.repair()
            #expect(later.problems.count == 2, "\(later)")
            #expect(await node.gateway?.address.description == "172.20.0.1/16")
            #expect(await node.hostNetwork?.problems == later.problems)
            #expect(await node.hostNetwork?.subnets.contains(try Self.prefix("172.16.0.0/12")) == true)
            try await node.removeAll()

            let error = #expect(throws: OverlayError.self) {
                try host.namespace.run { try HostSubnet.free(in: .gatewayDefault, nameServers: []) }
            }
            #expect(error?.message.contains("172.16.0.0/12, which the host reaches through eth0") == true)
            #expect(error?.message.contains("gateway-pool") == true)
        } catch {
            await network.tearDown()
            throw error
        }
        await network.tearDown()
    }

    @Test(.enabled(if: Probe.canCreateNetworkNamespaces && Probe.hasProgram("ip")))
    func aNewBridgeHidesNeitherAnOnlinkGatewayNorAnotherNode() async throws {
        let network = try TestNetwork(hosts: 1)
        let host = network.hosts[0]
        do {
            _ = try TestNetwork.output(
                of: ["ip", "route", "replace", "default", "via", "172.17.1.1", "dev", "eth0", "onlink"],
                in: host.namespace)
            let peer = NodePeer(
                nodeID: "other", tunnelAddress: IPv4Address(172, 18, 0, 9), address: IPv4Address(10, 255, 1, 2))
            let ingress = OverlayNetwork(
                id: "ingress", name: "ingress", vni: 4096, subnet: try Self.prefix("10.255.0.0/16"),
                gateway: IPv4Address(10, 255, 0, 1), isIngress: true, nodeAddress: IPv4Address(10, 255, 1, 1),
                nodePeers: [peer])
            _ = try await host.network.apply(NetworkState(revision: 1, networks: [ingress]))
            #expect(await host.network.gateway?.address.description == "172.19.0.1/16")
        } catch {
            await network.tearDown()
            throw error
        }
        await network.tearDown()
    }

    @Test func theMachinesNeighbourLimitsAreRaisedAndNeverLowered() throws {
        let directory = "/tmp/mo-neighbours-\(Identifier.randomHex(bytes: 4))"
        try Files.createDirectories(directory)
        defer { try? Files.remove(directory) }
        try Files.write("\(directory)/gc_thresh3", Array("1024\n".utf8))
        try Files.write("\(directory)/gc_thresh2", Array("262144\n".utf8))
        NamespaceSetting.raiseNeighbourLimits(in: directory)
        #expect(try Files.readText("\(directory)/gc_thresh3").hasPrefix("65536"))
        #expect(try Files.readText("\(directory)/gc_thresh2") == "262144\n")
        #expect(!Files.exists("\(directory)/gc_thresh1"))
    }
}
