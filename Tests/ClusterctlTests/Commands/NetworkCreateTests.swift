import Model
import Testing

@testable import clusterctl

struct NetworkCreateTests {
    private func request(_ words: String...) throws -> NetworkRequest {
        try NetworkCreate.request(ArgumentParser.parse(["six"] + words, for: NetworkCreate.syntax))
    }

    @Test func gatewayBelongsToTheSubnetOfItsKind() throws {
        let both = try request(
            "--ipv6", "--subnet", "10.5.0.0/24", "--subnet", "fd00:5::/64", "--gateway", "fd00:5::1", "--ip-range",
            "10.5.0.0/25")
        #expect(both.enableIPv6 == true)
        let (ipv4, ipv6) = (
            IPAMConfiguration.Pool(subnet: "10.5.0.0/24", ipRange: "10.5.0.0/25"),
            IPAMConfiguration.Pool(subnet: "fd00:5::/64", gateway: "fd00:5::1")
        )
        #expect(both.ipam?.config == [ipv4, ipv6])
        #expect(try request("--ipv6").ipam?.config == nil)
        #expect(throws: UsageError.self) { try request("--subnet", "10.5.0.0/24", "--gateway", "fd00:5::1") }
    }
}
