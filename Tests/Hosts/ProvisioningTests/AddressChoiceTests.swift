import APIClient
import Doctor
import Platform
import Testing

@testable import Provisioning

@Suite struct AddressChoiceTests {
    /// Each host is a list such as `eth0=192.0.2.1/24 eth1=10.0.0.1/32`.
    private func choose(_ hosts: [String], members: [String] = [], network: String? = nil) throws -> String {
        let reports = hosts.map { host in
            let addresses = ("lo=127.0.0.1/8 " + host).words.compactMap { word in
                let (name, prefix) = word.cut(byte: "=")
                return IPv4Prefix(prefix ?? "").map { NodeReport.Address(interface: String(name), prefix: $0) }
            }
            return NodeReport(
                name: "a", version: "", system: "", ports: .init(cluster: 1, dataPath: 2, wireGuard: 3),
                addresses: addresses)
        }
        return try AddressChoice(network: network.flatMap { IPv4Prefix($0) })
            .addresses(of: reports, beside: members.compactMap { IPv4Address($0) }).map { $0?.description ?? "none" }
            .joined(
                separator: " ")
    }

    @Test(arguments: [
        (
            ["eth0=192.0.2.1/24 docker0=172.17.0.1/16", "eth0=192.0.2.2/24 docker0=172.17.0.1/16"],
            "192.0.2.1 192.0.2.2"
        ),
        (["eth0=192.0.2.1/24 eth1=10.0.0.1/32", "eth0=192.0.2.2/24 eth1=10.0.0.2/32"], "10.0.0.1 10.0.0.2"),
        (["eth0=192.0.2.1/24 eth1=10.0.0.1/24", "eth0=198.51.100.2/24"], "192.0.2.1 198.51.100.2"),
        (["eth0=10.1.0.1/24 eth1=10.0.0.1/24", "eth0=10.2.0.2/24 eth1=10.0.0.2/24"], "10.0.0.1 10.0.0.2"),
        (["eth0=10.0.0.1/24 eth0=10.0.0.9/24"], "10.0.0.1"),
        (["eth0=192.0.2.1/32 eth1=10.0.0.1/24", "eth0=192.168.1.7/24", ""], "10.0.0.1 192.168.1.7 none"),
        (
            ["eth0=192.0.2.1/24 eth1=10.0.0.1/24", "eth0=192.0.2.2/24 eth1=10.0.0.2/24", "eth0=198.51.100.3/24"],
            "10.0.0.1 10.0.0.2 198.51.100.3"
        ),
        (
            [
                "eth0=192.0.2.1/24 eth0=10.10.0.5/16 eth1=10.114.0.2/20",
                "eth0=192.0.2.2/24 eth0=10.10.0.6/16 eth1=10.114.0.3/20",
            ],
            "10.114.0.2 10.114.0.3"
        ),
        (
            ["eth0=192.0.2.1/24 eth0=192.168.128.1/17", "eth0=192.0.2.2/24 eth0=192.168.128.2/17"],
            "192.168.128.1 192.168.128.2"
        ),
    ])
    func theNetworkThatAllHostsHaveIsChosen(hosts: [String], expected: String) throws {
        #expect(try choose(hosts) == expected)
    }

    @Test func aNewHostUsesTheNetworkOfTheManagers() throws {
        #expect(try choose(["eth0=192.0.2.4/24 eth1=10.0.0.4/24"], members: ["192.0.2.1"]) == "192.0.2.4")
    }

    @Test func twoSharedNetworksNeedTheUsersChoice() throws {
        let hosts = ["eth0=10.1.0.1/24 eth1=10.0.0.1/24", "eth0=10.1.0.2/24 eth1=10.0.0.2/24"]
        #expect(throws: Failure.self) { try choose(hosts) }
        #expect(throws: Failure.self) { try choose(hosts, network: "10.2.0.0/16") }
        #expect(try choose(hosts, network: "10.0.0.0/16") == "10.0.0.1 10.0.0.2")
    }
}
