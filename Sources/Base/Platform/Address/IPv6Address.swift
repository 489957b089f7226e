internal import Glibc

/// An IPv6 address.
public struct IPv6Address: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The two halves as numbers, the network's first.
    public let high: UInt64
    public let low: UInt64

    public init(high: UInt64, low: UInt64) {
        self.high = high
        self.low = low
    }

    /// The text form of RFC 4291, without a zone; nil when it is something else.
    public init?(_ text: String) {
        var address = in6_addr()
        guard text.utf8.count < 64, !text.utf8.contains(0), inet_pton(AF_INET6, text, &address) == 1 else { return nil }
        self.init(address)
    }

    /// 16 bytes in network order; nil for another number of them.
    public init?(bytes: some Collection<UInt8>) {
        guard bytes.count == 16 else { return nil }
        high = bytes.prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
        low = bytes.suffix(8).reduce(0) { $0 << 8 | UInt64($1) }
    }

    init(_ address: in6_addr) {
        (high, low) = withUnsafeBytes(of: address) { buffer in
            (
                UInt64(bigEndian: buffer.loadUnaligned(as: UInt64.self)),
                UInt64(bigEndian: buffer.loadUnaligned(fromByteOffset: 8, as: UInt64.self))
            )
        }
    }

    public static let any = IPv6Address(high: 0, low: 0)
    public static let loopback = IPv6Address(high: 0, low: 1)

    /// The 16 bytes in network order.
    public var bytes: [UInt8] {
        [high, low].flatMap { half in
            stride(from: 56, through: 0, by: -8).map { UInt8(truncatingIfNeeded: half >> UInt64($0)) }
        }
    }

    var inAddress: in6_addr {
        var address = in6_addr()
        withUnsafeMutableBytes(of: &address) { $0.copyBytes(from: bytes) }
        return address
    }

    public var description: String {
        var address = inAddress
        return withUnsafeTemporaryAllocation(of: CChar.self, capacity: 64) { buffer in
            guard let base = buffer.baseAddress, inet_ntop(AF_INET6, &address, base, 64) != nil else { return "::" }
            return String(cString: base)
        }
    }

    public static func < (left: IPv6Address, right: IPv6Address) -> Bool {
        (left.high, left.low) < (right.high, right.low)
    }

    /// The address that is `distance` further on, around the end of the number range.
    public func advanced(by distance: UInt64) -> IPv6Address {
        let (sum, isCarried) = low.addingReportingOverflow(distance)
        return IPv6Address(high: isCarried ? high &+ 1 : high, low: sum)
    }
}

extension IPv6Address: CodedAsText {
    public static var textName: String { "an IPv6 address" }
}
