import Model
import Platform
import Testing

@testable import Doctor

@Suite struct OverlapCheckTests {
    private static func host(_ name: String, uses subnets: [String], bridges: [String: String] = [:]) -> (
        node: Node, report: NodeReport
    ) {
        let addresses = bridges.compactMap { name, text in
            IPv4Prefix(text).map { NodeReport.Address(interface: name, prefix: $0) }
        }
        let network = HostNetwork(subnets: subnets.compactMap { IPv4Prefix($0) } + addresses.map(\.prefix.network))
        let description = NodeDescription(
            hostname: name, platform: .init(architecture: nil, os: nil), resources: Resources(),
            engine: .init(engineVersion: ""), hostNetwork: network)
        return (
            Node(
                id: name, createdAt: .zero, spec: NodeSpec(role: .worker), description: description,
                status: NodeStatus(state: .ready)),
            NodeReport(
                name: name, version: "", system: "", ports: .init(cluster: 1, dataPath: 2, wireGuard: 3),
                addresses: addresses)
        )
    }

    private func problems(_ hosts: (node: Node, report: NodeReport)..., pool: AddressPool = .standard) -> [String] {
        let shop = Network(id: "n", createdAt: .zero, name: "shop", ipam: .init(config: [.init(subnet: "10.0.0.0/24")]))
        return OverlapCheck(networks: [shop], pool: pool).findings(on: hosts).map {
            "\($0.node): \($0.problem.cut(bytes: ". ").before)"
        }
    }

    @Test func aNetworkNearTheHostsIsReportedOnce() {
        #expect(
            problems(Self.host("a", uses: ["10.0.9.0/24"]), Self.host("b", uses: ["10.0.8.0/24"]))
                == ["a: the host's network is in 10.0.0.0/16, which overlaps shop (10.0.0.0/24)"])
    }

    @Test func distantNetworksChosenPoolsAndDirectConflictsAreNotReported() {
        #expect(problems(Self.host("a", uses: ["10.1.0.0/24"])).isEmpty)
        #expect(problems(Self.host("a", uses: ["10.0.0.0/25"])).isEmpty)
        let chosen = AddressPool(ranges: ["10.0.0.0/22"], subnetSize: 24)
        #expect(problems(Self.host("a", uses: ["10.0.9.0/24"]), pool: chosen).isEmpty)
    }

    @Test func bridgesOfContainersAreNetworksAndOtherBridgesBelongToTheHost() {
        #expect(problems(Self.host("a", uses: [], bridges: ["br-0123456789ab": "10.0.5.1/24"])).isEmpty)
        #expect(
            problems(
                Self.host("a", uses: [], bridges: ["br-0123456789ab": "192.168.0.1/24", "br-lan": "192.168.1.7/24"]))
                == ["a: the host's network is in 192.168.0.0/16, which overlaps br-0123456789ab (192.168.0.0/24)"])
    }
}
