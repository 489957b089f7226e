/// An IPv4 subnet and the IPv6 subnet that goes with it. A host has the same place in both: 10.5.0.7 in 10.5.0.0/24 goes with `fd00:5::7` in
/// `fd00:5::/64`.
public struct SubnetPair: Hashable, Sendable {
    public let ipv4: IPv4Prefix
    public let ipv6: IPv6Prefix

    public init(_ ipv4: IPv4Prefix, _ ipv6: IPv6Prefix) {
        self.ipv4 = ipv4
        self.ipv6 = ipv6
    }

    /// Whether each IPv4 address has an IPv6 address of its own.
    public var isComplete: Bool { 128 - ipv6.length >= 32 - ipv4.length }

    /// The IPv6 address that goes with an address of the IPv4 subnet.
    public func address(like address: IPv4Address) -> IPv6Address {
        ipv6.network.address.advanced(by: UInt64(address.value &- ipv4.first.value))
    }

    /// The same with the length of its subnet, as interfaces have it.
    public func prefix(like address: IPv4Address) -> IPv6Prefix {
        IPv6Prefix(address: self.address(like: address), length: ipv6.length)
    }
}
