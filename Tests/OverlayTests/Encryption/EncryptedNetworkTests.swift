import Model
import Platform
import TestSupport
import Testing

@testable import Overlay

@Suite(
    .enabled(if: Probe.canCreateNetworkNamespaces),
    .enabled(if: Probe.hasProgram("wg") && Probe.hasProgram("wireguard-go"), "no wg or wireguard-go here"),
    .enabled(if: Files.exists("/dev/net/tun"), "no /dev/net/tun here"),
    .timeLimit(.minutes(15)))
struct EncryptedNetworkTests {
    private static let target = IPv4Address(10, 0, 2, 12)

    private static func attachments(_ last: UInt8) -> [NetworkAttachment] {
        [NetworkAttachment(network: .init(id: "safe-net", name: "safe"), addresses: ["10.0.2.\(last)/24"])]
    }

    /// The states of the bed with one more network, on which `safe1` is on the first host and `safe2` on the second.
    private static func states(_ bed: TwoHosts, revision: UInt64 = 2) async throws -> [NetworkState] {
        var peers: [EncryptedPeer] = []
        var endpoints: [Endpoint] = []
        for (index, host) in bed.network.hosts.enumerated() {
            let end = try #require(await host.network.findTunnelEnd())
            peers.append(EncryptedPeer(nodeID: host.id, address: host.address, end: end))
            endpoints.append(
                Endpoint(
                    taskID: "safe\(index + 1)", taskName: "safe\(index + 1)", serviceID: "safe", serviceName: "safe",
                    nodeID: host.id, tunnelAddress: host.address, address: IPv4Address(10, 0, 2, UInt8(11 + index)),
                    isReady: true))
        }
        var safe = OverlayNetwork(
            id: "safe-net", name: "safe", vni: 4098 | OverlayNetwork.encryptionMark,
            subnet: IPv4Prefix(address: IPv4Address(10, 0, 2, 0), length: 24), gateway: IPv4Address(10, 0, 2, 1),
            endpoints: endpoints)
        safe.encryptedPeers = peers
        return bed.states.map { state in
            var state = state
            state.revision = revision
            state.networks = (state.networks + [safe]).sorted { $0.id < $1.id }
            return state
        }
    }

    @Test func packetsPassThroughWireGuardOrNotAtAll() async throws {
        try await TwoHosts.with { bed in
            let states = try await Self.states(bed)
            var places: [NetworkNamespace] = []
            for (index, host) in bed.network.hosts.enumerated() {
                let report = try await host.network.apply(states[index])
                #expect(report.problems.isEmpty, "\(report)")
                let handle = try await host.network.attachSandbox(
                    "safe\(index + 1)", attachments: Self.attachments(UInt8(11 + index)))
                places.append(.open(handle.path))
            }
            let server = try TestServer("safe2", in: places[1])
            defer { server.stop() }
            #expect(try TestClient.askTCP(Self.target, in: places[0]) == "safe2 10.0.2.11")
            for host in bed.network.hosts { #expect(try await host.network.repair().isQuiet) }

            // Its packets have no other way.
            let wireGuard = bed.first.configuration.wireGuard
            try wireGuard.namespace.run {
                let route = try RouteSession()
                try route.perform(RouteSession.deleteLink(try #require(try route.link(named: wireGuard.name))))
            }
            #expect(try TestClient.askTCP(Self.target, in: places[0], milliseconds: 300) != "safe2 10.0.2.11")
            let report = try await bed.first.network.repair()
            #expect(report.repaired > 0 && report.problems.isEmpty, "\(report)")
            #expect(try TestClient.askTCP(Self.target, in: places[0]) == "safe2 10.0.2.11")

            // A node that leaves its last encrypted network needs no WireGuard.
            for (index, host) in bed.network.hosts.enumerated() {
                try await host.network.detachSandbox("safe\(index + 1)")
                var state = bed.states[index]
                state.revision = 3
                try await host.network.apply(state)
                #expect(!host.configuration.wireGuard.exists)
            }
        }
    }

    @Test(.enabled(if: Probe.hasProgram("nft")))
    func lossOfTCPInPlainVXLANIsFoundWhileIngressIsEncrypted() async throws {
        let network = try TestNetwork(hosts: 2, probesPaths: true)
        do {
            var peers: [EncryptedPeer] = []
            for host in network.hosts {
                let end = try #require(await host.network.findTunnelEnd())
                peers.append(EncryptedPeer(nodeID: host.id, address: host.address, end: end))
            }
            for (host, state) in zip(network.hosts, TwoHosts.states(of: network, [])) {
                var state = state
                state.networks[0].vni |= OverlayNetwork.encryptionMark
                state.networks[0].encryptedPeers = peers
                #expect(try await host.network.apply(state).problems.isEmpty)
            }
            let (first, second) = (network.hosts[0], network.hosts[1])
            try await eventually {
                let outcome = try await first.network.testPeers()
                return outcome.silent.isEmpty && outcome.withoutTCP.isEmpty
            }
            let drop = "udp dport 4789 @th,224,16 0x0800 @th,312,8 6 drop"
            let table = "table ip card { chain wire { type filter hook prerouting priority -450; \(drop); }; }"
            _ = try TestNetwork.output(of: ["nft", table], in: second.namespace)
            try await eventually { try await first.network.testPeers().withoutTCP == [second.id] }
        } catch { Issue.record(error) }
        await network.tearDown()
    }

    @Test func aPortThatAnotherProgramHasIsToldOf() async throws {
        try await TwoHosts.with { bed in
            let host = bed.first
            let other = try TestServer("other", in: host.namespace, port: host.configuration.wireGuardPort)
            defer { other.stop() }
            let states = try await Self.states(bed)
            let report = try await host.network.apply(states[0])
            let isTold = report.problems.contains { $0.contains("UDP port 4788") }
            #expect(isTold, "\(report)")
            other.stop()
            try await eventually { try await host.network.repair().problems.isEmpty }
            #expect(host.configuration.wireGuard.exists)
        }
    }

    /// An earlier version takes the number as it is, and the kernel refuses it.
    @Test func noKernelMakesATunnelForAMarkedNetwork() throws {
        let directory = "/tmp/mo-\(Identifier.randomHex(bytes: 4))"
        try Files.createDirectories(directory)
        defer { try? Files.remove(directory) }
        let namespace = try NetworkNamespace.create(at: "\(directory)/host")
        defer { try? namespace.remove() }
        let error = #expect(throws: OverlayError.self) {
            try namespace.run {
                let own = try namespace.descriptor()
                let parameters = VXLANParameters(
                    vni: 4098 | OverlayNetwork.encryptionMark, local: IPv4Address(192, 0, 2, 1), port: 4789)
                try RouteSession().perform(
                    RouteSession.createVXLAN("vxlan0", parameters, mtu: 1450, inNamespace: own.rawValue))
            }
        }
        #expect(error?.code == .kernelRefused)
    }
}
