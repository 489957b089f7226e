/// A block of IPv6 addresses, or an address within one with its length, as in `fd00::1/64`.
public struct IPv6Prefix: Hashable, Sendable, CustomStringConvertible {
    /// The address as given, host bits included.
    public let address: IPv6Address
    /// The number of network bits, 0 to 128.
    public let length: Int

    /// A length outside of 0 to 128 is a programmer's error.
    public init(address: IPv6Address, length: Int) {
        precondition((0...128).contains(length), "a prefix length of \(length)")
        self.address = address
        self.length = length
    }

    /// `ADDRESS/LENGTH`; nil when it is something else.
    public init?(_ text: some StringProtocol) {
        let parts = text.split(byte: "/", omittingEmptySubsequences: false)
        guard parts.count == 2, let address = IPv6Address(String(parts[0])), (1...3).contains(parts[1].utf8.count),
            parts[1].utf8.allSatisfy({ (48...57).contains($0) }), let length = Int(parts[1]), length <= 128
        else { return nil }
        self.init(address: address, length: length)
    }

    /// The network bits set.
    public var mask: IPv6Address {
        // A shift by all 64 bits leaves none.
        IPv6Address(
            high: UInt64.max << UInt64(max(0, 64 - length)), low: length <= 64 ? 0 : UInt64.max << UInt64(128 - length))
    }

    /// The block itself: host bits cleared.
    public var network: IPv6Prefix {
        let mask = mask
        return IPv6Prefix(
            address: IPv6Address(high: address.high & mask.high, low: address.low & mask.low), length: length)
    }

    /// Whether the address lies in the block.
    public func contains(_ other: IPv6Address) -> Bool {
        IPv6Prefix(address: other, length: length).network == network
    }

    /// Whether an address lies in both.
    public func overlaps(_ other: IPv6Prefix) -> Bool {
        length <= other.length ? contains(other.address) : other.contains(address)
    }

    public var description: String { "\(address)/\(length)" }
}

extension IPv6Prefix: CodedAsText {
    public static var textName: String { "an IPv6 prefix" }
}
