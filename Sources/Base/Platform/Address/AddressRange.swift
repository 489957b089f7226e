/// A subnet or a single address of either IP version: `10.0.0.0/8`, `192.0.2.7`, `fd00::/8`.
public struct AddressRange: Hashable, Sendable, CodedAsText {
    public static var textName: String { "an address range" }

    /// The first address in network byte order: 4 or 16 bytes.
    public let bytes: [UInt8]
    /// The prefix length in bits.
    public let length: Int

    /// - Parameter length: nil for a single address.
    public init(bytes: [UInt8], length: Int? = nil) {
        let length = length ?? bytes.count * 8
        self.length = length
        self.bytes = zip(bytes, Self.mask(length, of: bytes.count)).map { $0 & $1 }
    }

    public init?(_ text: some StringProtocol) {
        if let prefix = IPv4Prefix(text) {
            self.init(bytes: prefix.address.bytes, length: prefix.length)
        } else if let prefix = IPv6Prefix(text) {
            self.init(bytes: prefix.address.bytes, length: prefix.length)
        } else if let bytes = IPv4Address(text)?.bytes ?? IPv6Address(String(text))?.bytes {
            self.init(bytes: bytes)
        } else {
            return nil
        }
    }

    public var isIPv6: Bool { bytes.count == 16 }
    public var isSingleAddress: Bool { length == bytes.count * 8 }
    public var mask: [UInt8] { Self.mask(length, of: bytes.count) }

    /// All addresses of the same IP version.
    public var everywhere: AddressRange { AddressRange(bytes: bytes, length: 0) }

    /// Whether the other range lies within this one.
    public func contains(_ other: AddressRange) -> Bool {
        other.length >= length && AddressRange(bytes: other.bytes, length: length) == self
    }

    public var description: String {
        let address = IPv4Address(bytes: bytes)?.description ?? IPv6Address(bytes: bytes)?.description ?? ""
        return isSingleAddress ? address : "\(address)/\(length)"
    }

    private static func mask(_ length: Int, of count: Int) -> [UInt8] {
        (0..<count).map { ~(UInt8.max >> max(0, length - $0 * 8)) }
    }
}
