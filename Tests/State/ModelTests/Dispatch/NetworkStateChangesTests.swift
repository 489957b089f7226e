import Foundation
import Model
import Platform
import TestSupport
import Testing

@Suite struct NetworkStateChangesTests {
    private static func endpoint(_ id: Int, ready: Bool, on node: Int = 1) -> Endpoint {
        Endpoint(
            taskID: "task\(id)", taskName: "web.\(id)", serviceID: "web", serviceName: "web", nodeID: "node\(node)",
            tunnelAddress: IPv4Address(192, 0, 2, UInt8(node)), address: IPv4Address(10, 0, 1, UInt8(id)),
            isReady: ready)
    }

    private static func network(_ id: String, _ endpoints: [Endpoint], mtu: UInt32? = nil) -> OverlayNetwork {
        OverlayNetwork(
            id: id, name: id, vni: 4097, subnet: IPv4Prefix(address: IPv4Address(10, 0, 1, 0), length: 24),
            gateway: IPv4Address(10, 0, 1, 1), mtu: mtu, endpoints: endpoints,
            services: [VirtualService(id: "web", name: "web", address: IPv4Address(10, 0, 1, 2))])
    }

    @Test func onlyWhatChangedIsSaid() throws {
        let ports = [PublishedPort(serviceID: "web", transport: .tcp, port: 80, targetPort: 80)]
        let before = NetworkState(
            revision: 4,
            networks: [
                Self.network("a", (1...5).map { Self.endpoint($0, ready: $0 > 2) }), Self.network("b", []),
                Self.network("c", []),
            ], publishedPorts: ports)
        var after = before
        after.revision = 9
        #expect(after.changes(since: before) == nil)
        after.networks[0].endpoints = [
            Self.endpoint(1, ready: true), Self.endpoint(2, ready: false, on: 2), Self.endpoint(3, ready: false),
            Self.endpoint(4, ready: true), Self.endpoint(6, ready: false),
        ]
        after.networks[1].mtu = 1400
        after.networks[1].services = []
        after.networks.removeLast()
        let changes = try #require(after.changes(since: before))
        #expect(changes.base == 4 && changes.revision == 9)
        #expect(changes.removedNetworks == ["c"])
        #expect(changes.publishedPorts == nil)
        let first = try #require(changes.networks.first)
        #expect(first.settings == nil)
        #expect(first.ready == ["task1"])
        #expect(first.unready == ["task3"])
        #expect(first.endpoints.map(\.taskID) == ["task2", "task6"])
        #expect(first.removedEndpoints == ["task5"])
        #expect(first.services.isEmpty && first.removedServices.isEmpty)
        #expect(changes.networks.last?.settings?.mtu == 1400)
        #expect(changes.networks.last?.removedServices == ["web"])
        #expect(before.applying(changes) == after)
    }

    @Test func changesApplyOnlyToTheStateTheyWereComputedFrom() throws {
        let before = NetworkState(revision: 4, networks: [Self.network("a", [Self.endpoint(1, ready: false)])])
        let after = NetworkState(revision: 5, networks: [Self.network("a", [Self.endpoint(1, ready: true)])])
        let changes = try #require(after.changes(since: before))
        #expect(before.applying(changes) == after)
        #expect(after.applying(changes) == nil)
        #expect(NetworkState(revision: 4).applying(changes) == nil)
        #expect(NetworkState(revision: 4, networks: [Self.network("a", [])]).applying(changes) == nil)
    }

    private static func random(_ revision: UInt64, using random: inout Seeded) -> NetworkState {
        var networks: [OverlayNetwork] = []
        for id in ["a", "b", "c"] where Int.random(in: 0..<4, using: &random) > 0 {
            var endpoints: [Endpoint] = []
            for number in 1...6 where Bool.random(using: &random) {
                let node = Int.random(in: 1...2, using: &random)
                endpoints.append(endpoint(number, ready: Bool.random(using: &random), on: node))
            }
            var network = network(id, endpoints, mtu: Bool.random(using: &random) ? 1400 : nil)
            if Bool.random(using: &random) { network.services = [] }
            networks.append(network)
        }
        let ports =
            Bool.random(using: &random)
            ? []
            : [
                PublishedPort(serviceID: "web", transport: .udp, port: 53, targetPort: 53)
            ]
        return NetworkState(revision: revision, networks: networks, publishedPorts: ports)
    }

    @Test func aNodeThatAppliesAllChangesHasTheWholeState() throws {
        var random = Seeded(7)
        var held = NetworkState()
        for revision in 1...2_000 as ClosedRange<UInt64> {
            let next = Self.random(revision, using: &random)
            guard let changes = next.changes(since: held) else {
                #expect(next.networks == held.networks && next.publishedPorts == held.publishedPorts)
                continue
            }
            let sent = try JSONDecoder().decode(NetworkStateChanges.self, from: JSONEncoder().encode(changes))
            held = try #require(held.applying(sent))
            #expect(held == next)
        }
    }

    @Test func damagedChangesAreRefusedOrApplied() async throws {
        var random = Seeded(3)
        let states = (1...9 as ClosedRange<UInt64>).map { Self.random($0, using: &random) }
        let corpus = try zip(states, states.dropFirst()).compactMap { before, after in
            try after.changes(since: before).map { Array(try JSONEncoder().encode($0)) }
        }
        let spice = [Array("null".utf8), Array("\"task1\"".utf8), Array("-1".utf8), Array("[".utf8)]
        try await Mutator(corpus, spice: spice, seed: 1).feed { bytes, _ in
            guard let changes = try? JSONDecoder().decode(NetworkStateChanges.self, from: Data(bytes)) else {
                return false
            }
            var isApplied = false
            for state in states where state.revision == changes.base {
                guard let next = state.applying(changes) else { continue }
                #expect(next.revision == changes.revision)
                isApplied = true
            }
            return isApplied
        }
    }
}
