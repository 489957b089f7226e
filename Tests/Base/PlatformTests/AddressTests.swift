import Platform
import Testing

@Suite struct AddressTests {
    @Test func ipv6PrefixesKnowTheirAddresses() throws {
        let prefix = try #require(IPv6Prefix("fd00:1::5/64"))
        #expect("\(prefix) \(prefix.network)" == "fd00:1::5/64 fd00:1::/64")
        #expect(prefix.network.address.advanced(by: 2) == IPv6Address("fd00:1::2"))
        #expect(IPv6Address("fd00::ffff:ffff:ffff:ffff")?.advanced(by: 1) == IPv6Address("fd00:0:0:1::"))
        #expect(prefix.contains(try #require(IPv6Address("fd00:1::ffff"))))
        #expect(!prefix.contains(try #require(IPv6Address("fd00:1:0:1::5"))))
        let narrow = try #require(IPv6Prefix("fd00:1::/127"))
        #expect(narrow.contains(try #require(IPv6Address("fd00:1::1"))))
        #expect(!narrow.contains(try #require(IPv6Address("fd00:1::2"))))
        #expect(prefix.overlaps(narrow) && narrow.overlaps(prefix))
        #expect(IPv6Prefix("::/0")?.overlaps(prefix) == true)
        #expect(IPv6Prefix("fd00:2::/64")?.overlaps(prefix) == false)
        for wrong in ["", "/64", "fd00::", "fd00::/129", "fd00::/-1", "fd00::/+1", "10.0.0.0/8", "fd00::/64/64"] {
            #expect(IPv6Prefix(wrong) == nil)
        }
    }

    @Test func hostsHaveTheSamePlaceInBothSubnetsOfAPair() throws {
        let subnet = try #require(IPv4Prefix("10.5.0.0/16"))
        let pair = SubnetPair(subnet, try #require(IPv6Prefix("fd00:5::/64")))
        #expect("\(pair.prefix(like: IPv4Address(10, 5, 1, 7)))" == "fd00:5::107/64")
        #expect(pair.isComplete)
        #expect(SubnetPair(subnet, try #require(IPv6Prefix("fd00:5::/112"))).isComplete)
        #expect(!SubnetPair(subnet, try #require(IPv6Prefix("fd00:5::/113"))).isComplete)
    }

    @Test(arguments: ["0.0.0.0", "255.255.255.255", "10.0.0.1"]) func ipv4ThereAndBack(_ text: String) {
        #expect(IPv4Address(text)?.description == text)
    }

    @Test(arguments: [
        "", "1", "1.2.3", "1.2.3.4.5", "256.1.1.1", "01.2.3.4", "1..2.3", "1.2.3.4 ", "a.b.c.d", "1.2.3.-4",
    ])
    func ipv4Refuses(_ text: String) {
        #expect(IPv4Address(text) == nil)
    }

    @Test func prefixes() throws {
        let prefix = try #require(IPv4Prefix("10.1.2.3/24"))
        #expect(prefix.network.description == "10.1.2.0/24")
        #expect(prefix.mask.description == "255.255.255.0")
        #expect(prefix.last.description == "10.1.2.255")
        #expect(prefix.count == 256)
        #expect(prefix[offset: 255] == prefix.broadcast)
        #expect(prefix[offset: 256] == nil)
        #expect(prefix.contains(IPv4Address(10, 1, 2, 200)))
        #expect(!prefix.contains(IPv4Address(10, 1, 3, 0)))
        #expect(IPv4Prefix("0.0.0.0/0")?.contains(prefix) == true)
        #expect(IPv4Prefix("0.0.0.0/0")?.count == 1 << 32)
        #expect(IPv4Prefix("10.1.0.0/16")?.overlaps(prefix) == true)
        for wrong in ["10.0.0.0", "10.0.0.0/33", "10.0.0.0/-1", "10.0.0.0/", "10.0.0.0/1/2", "10.0.0.0/+8"] {
            #expect(IPv4Prefix(wrong) == nil)
        }
    }

    @Test func ipv6() {
        #expect(IPv6Address("fd00::1")?.description == "fd00::1")
        #expect(IPv6Address("::1") == .loopback)
        #expect(IPv6Address("fd00::1::2") == nil)
        #expect(IPv6Address(bytes: IPv6Address.loopback.bytes) == .loopback)
    }

    @Test func macAddresses() {
        #expect(MACAddress("02:42:0a:00:00:05") == MACAddress(derivedFrom: IPv4Address(10, 0, 0, 5)))
        #expect(MACAddress("02:42:0A:00:00:05")?.description == "02:42:0a:00:00:05")
        for wrong in ["", "02:42:0a:00:00", "02:42:0a:00:00:0", "02-42-0a-00-00-05", "02:42:0a:00:00:0g"] {
            #expect(MACAddress(wrong) == nil)
        }
    }

    @Test(arguments: ["10.0.0.1:2377", "[fd00::1]:53", "unix:///run/clusterd.sock"])
    func socketAddressThereAndBack(_ text: String) throws {
        let address = try #require(SocketAddress.parse(text))
        #expect(address.description == text)
    }

    @Test(arguments: [
        ("[::ffff:10.0.0.1]:53", "10.0.0.1:53"), ("[::10.0.0.1]:53", "[::10.0.0.1]:53"),
        ("[1::ffff:10.0.0.1]:53", "[1::ffff:a00:1]:53"), ("[fd00::1]:53", "[fd00::1]:53"),
        ("10.0.0.1:53", "10.0.0.1:53"), ("unix:///run/clusterd.sock", "unix:///run/clusterd.sock"),
    ])
    func anIPv4AddressMappedIntoIPv6IsOneOfIPv4(_ text: String, _ expected: String) throws {
        #expect(try #require(SocketAddress.parse(text)).unmapped == SocketAddress.parse(expected))
    }

    @Test func socketAddressForms() {
        #expect(SocketAddress.parse("tcp://1.2.3.4:5") == .ipv4(IPv4Address(1, 2, 3, 4), 5))
        for wrong in ["", ":", "1.2.3.4", "1.2.3.4:", "1.2.3.4:65536", "::1:53", "unix://", "host:80", "1.2.3.4:+1"] {
            #expect(SocketAddress.parse(wrong) == nil)
        }
        #expect(SocketAddress.parse("unix://" + String(repeating: "x", count: 108)) == nil)
    }
}
