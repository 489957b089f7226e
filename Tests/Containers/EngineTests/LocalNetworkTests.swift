import DNS
import Foundation
import Model
import Platform
import Testing

@testable import Engine

/// Networks of one node as values.
struct LocalNetworkTests {
    private func network(_ body: String) throws -> LocalNetwork {
        try JSONDecoder().decode(NetworkRequest.self, from: Data(body.utf8)).localNetwork(at: WallClock.now())
    }

    @Test func optionsOfTheAddressManagerAreRefused() throws {
        let error = #expect(throws: EngineError.self) { try network(#"{"Name":"a","IPAM":{"Options":{"x":"1"}}}"#) }
        #expect(error?.code == .unsupported && error?.message.hasPrefix("IPAM.Options.x") == true)
        #expect(try network(#"{"Name":"a","CheckDuplicate":true,"IPAM":{"Options":{}}}"#).name == "a")
    }

    @Test func ipv6AddressesFollowTheIPv4Addresses() throws {
        var network = try network(
            #"{"Name":"a","EnableIPv6":true,"IPAM":{"Config":[{"Subnet":"10.5.0.0/24"},{"Subnet":"fd00:5::/64"}]}}"#)
        #expect(network.ipv6Gateway == IPv6Address("fd00:5::1"))
        let address = IPv4Address(10, 5, 0, 7)
        #expect(network.ipv6Address(like: address, besides: []) == IPv6Address("fd00:5::7"))
        let taken = Set([7, 8].compactMap { IPv6Address("fd00:5::\($0)") })
        #expect(network.ipv6Address(like: address, besides: taken) == IPv6Address("fd00:5::9"))
        // A small subnet is used up: only ::2 and ::3 are for containers.
        network.ipv6Subnet = IPv6Prefix("fd00:5::/126")
        let first = try #require(network.ipv6Address(like: address, besides: []))
        let second = try #require(network.ipv6Address(like: address, besides: [first]))
        #expect(Set([first, second]) == Set([2, 3].compactMap { IPv6Address("fd00:5::\($0)") }))
        #expect(network.ipv6Address(like: address, besides: [first, second]) == nil)
    }

    @Test func containerFindsItsWholeNameAndItsFirstWord() {
        let address = HostAddress.ipv4(IPv4Address(10, 0, 0, 2))
        let own = { (text: String) in text.split(byte: "\n").last.map(String.init) }
        #expect(own(HostsFile.text("web", [address])) == "10.0.0.2\tweb")
        #expect(own(HostsFile.text("web.shop.example", [address])) == "10.0.0.2\tweb.shop.example web")
        #expect(own(HostsFile.text("web", domain: "shop.example", [address])) == "10.0.0.2\tweb.shop.example web")
    }

    @Test func networkGetsAnIPv6SubnetOfItsOwn() throws {
        let (one, two) = (
            try network(#"{"Name":"a","EnableIPv6":true}"#), try network(#"{"Name":"b","EnableIPv6":true}"#)
        )
        let subnet = try #require(one.ipv6Subnet)
        #expect(subnet.length == 64 && subnet.address.bytes.first == 0xfd && subnet == subnet.network)
        #expect(subnet != two.ipv6Subnet)
        #expect(try network(#"{"Name":"a"}"#).ipv6Subnet == nil)
    }

    @Test(arguments: [
        #"[{"Subnet":"fd00::/130"}]"#, #"[{"Subnet":"fd00::1/64"}]"#,
        #"[{"Subnet":"fd00::/64"},{"Subnet":"fd01::/64"}]"#,
        #"[{"Subnet":"fd00::/64","Gateway":"fd01::1"}]"#, #"[{"Subnet":"fd00::/64","IPRange":"fd01::/80"}]"#,
        #"[{"Subnet":":"}]"#,
    ])
    func unfitIPv6SubnetsAreRefused(pools: String) {
        #expect(throws: EngineError.self) { try network(#"{"Name":"a","IPAM":{"Config":\#(pools)}}"#) }
    }
}
