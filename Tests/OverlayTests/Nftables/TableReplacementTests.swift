import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Overlay

/// While a table is replaced, its former rules run for a moment with empty maps.
@Suite(.timeLimit(.minutes(15)))
struct TableReplacementTests {
    private static let underlay = IPv4Prefix(address: IPv4Address(192, 168, 77, 0), length: 24)
    private static let ingress = SandboxRules(
        services: [:], ingress: .init(subnet: underlay, ports: [.init(transport: .tcp, number: 80)]))

    /// Three hosts. The first stands for a sandbox, and has a server on the ports 80 and 81.
    private func withServer(_ body: ([TestNetwork.Host]) async throws -> Void) async throws {
        let network = try TestNetwork(hosts: 3)
        do {
            let servers = try [80, 81].map { try TestServer("web", in: network.hosts[0].namespace, port: $0) }
            defer { for server in servers { server.stop() } }
            try await body(network.hosts)
        } catch {
            await network.tearDown()
            throw error
        }
        await network.tearDown()
    }

    private func installWithEmptyMaps(_ rules: SandboxRules, in namespace: NetworkNamespace) throws {
        try namespace.run {
            var table = rules.filterTable
            for index in table.maps.indices { table.maps[index].elements = [] }
            try PacketFilter().replace(table)
        }
    }

    @Test(.enabled(if: Probe.canCreateNetworkNamespaces))
    func noConnectionToAPublishedPortIsRefusedWhileTheSandboxesTableIsReplaced() async throws {
        try await withServer { hosts in
            let isDone = Atomic(false)
            async let replacements = hosts[0].namespace.perform {
                let (filter, table) = (try PacketFilter(), Self.ingress.filterTable)
                let seal = PacketFilter.Seal(table)
                repeat { try filter.replace(table, sealed: seal) } while !isDone.load(ordering: .relaxed)
            }
            let answers = try await runOnThread(named: "client") {
                defer { isDone.store(true, ordering: .relaxed) }
                return try (0..<2000).map { _ in try TestClient.askTCP(hosts[0].address, in: hosts[1].namespace) }
            }
            try await replacements
            let failures = answers.filter { $0 != "web \(hosts[1].address)" }
            #expect(failures.isEmpty)
        }
    }

    @Test(.enabled(if: Probe.canCreateNetworkNamespaces))
    func onlyPublishedPortsAnswerWhileMapsAreEmpty() async throws {
        try await withServer { hosts in
            try installWithEmptyMaps(Self.ingress, in: hosts[0].namespace)
            #expect(try TestClient.askTCP(hosts[0].address, 80, in: hosts[1].namespace) == "web \(hosts[1].address)")
            #expect(try TestClient.askTCP(hosts[0].address, 81, in: hosts[1].namespace) == "refused")
            #expect(try TestClient.askUDP(hosts[0].address, 80, in: hosts[1].namespace) == "refused")
        }
    }

    @Test(.enabled(if: Probe.canCreateNetworkNamespaces))
    func onlyProxiesConnectWhileMapsAreEmpty() async throws {
        try await withServer { hosts in
            let rules = SandboxRules(
                services: [:], proxies: .init(subnet: Self.underlay, addresses: [hosts[1].address]))
            try installWithEmptyMaps(rules, in: hosts[0].namespace)
            #expect(try TestClient.askTCP(hosts[0].address, in: hosts[1].namespace) == "web \(hosts[1].address)")
            #expect(
                try TestClient.askTCP(hosts[0].address, in: hosts[2].namespace, milliseconds: 300).hasPrefix("error"))
        }
    }

    /// A packet can pass a new chain just before the commit and the former one just after it.
    @Test func everyChainThatTranslatesDestinationsIsRepeatedAtALaterPriority() throws {
        let gateway = IPv4Prefix(address: IPv4Address(172, 30, 0, 1), length: 24)
        let network = BridgeNetwork(id: "net", bridge: "br", gateway: gateway, ipv6Gateway: IPv6Prefix("fd00:1::1/64"))
        let bridges = BridgeRules(table: "martlet", networks: [network], ports: [])
        let tables = [
            HostRules(table: "martlet", gatewayBridge: "gw", gateway: gateway, dataPathPort: 4789, ports: [])
                .filterTable,
            IngressRules(address: gateway.address, ports: []).filterTable, Self.ingress.filterTable,
            bridges.filterTable, try #require(bridges.ipv6Table),
        ]
        for table in tables {
            let chains = table.chains.filter { $0.base?.type == .nat && $0.base?.hook != .postrouting }
            #expect(!chains.isEmpty)
            for atHook in Dictionary(grouping: chains, by: \.base?.hook).values {
                #expect(atHook.map(\.base?.priority) == [-100, -99])
                #expect(atHook.first?.rules == atHook.last?.rules)
            }
        }
    }
}
