import Platform

extension HostAddress {
    fileprivate static let reverse4 = DomainName(known: "in-addr.arpa")
    fileprivate static let reverse6 = DomainName(known: "ip6.arpa")

    /// The address that a reverse name stands for: `4.3.2.1.in-addr.arpa` (RFC 1035, 3.5), or 32 hexadecimal digits, the last
    /// one first, before `ip6.arpa` (RFC 3596, 2.5).
    init?(reverse name: DomainName) {
        if name.isWithin(HostAddress.reverse4) {
            let labels = name.labels
            guard labels.count == 6 else { return nil }
            let text = labels[..<4].reversed().map { String(decoding: $0, as: UTF8.self) }.joined(separator: ".")
            guard let address = IPv4Address(text) else { return nil }
            self = .ipv4(address)
        } else if name.isWithin(HostAddress.reverse6) {
            let labels = name.labels
            guard labels.count == 34, labels[..<32].allSatisfy({ $0.count == 1 }),
                let address = HostAddress(hexadecimal: labels[..<32].reversed().joined())
            else { return nil }
            self = address
        } else {
            return nil
        }
    }

    /// 8 hexadecimal digits of an IPv4 address, or 32 of an IPv6 address.
    init?(hexadecimal digits: some Sequence<UInt8>) {
        var bytes: [UInt8] = []
        var high: UInt8?
        for digit in digits {
            guard let value = HostAddress.hexadecimal(digit), bytes.count < 16 else { return nil }
            if let first = high { bytes.append(first << 4 | value) }
            high = high == nil ? value : nil
        }
        guard high == nil else { return nil }
        if let address = IPv4Address(bytes: bytes) {
            self = .ipv4(address)
        } else if let address = IPv6Address(bytes: bytes) {
            self = .ipv6(address)
        } else {
            return nil
        }
    }

    /// The digits that `init(hexadecimal:)` reads.
    var hexadecimal: [UInt8] {
        let bytes =
            switch self {
            case .ipv4(let address): address.bytes
            case .ipv6(let address): address.bytes
            }
        return bytes.flatMap { [HostAddress.digits[Int($0 >> 4)], HostAddress.digits[Int($0 & 15)]] }
    }

    private static let digits = Array("0123456789abcdef".utf8)

    private static func hexadecimal(_ byte: UInt8) -> UInt8? {
        switch byte {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): byte - UInt8(ascii: "0")
        case UInt8(ascii: "a")...UInt8(ascii: "f"): byte - UInt8(ascii: "a") + 10
        case UInt8(ascii: "A")...UInt8(ascii: "F"): byte - UInt8(ascii: "A") + 10
        default: nil
        }
    }
}

extension DomainName {
    /// Whether it belongs to an address or to a range of them: it lies in `in-addr.arpa` or `ip6.arpa`.
    var isOfAddresses: Bool { isWithin(HostAddress.reverse4) || isWithin(HostAddress.reverse6) }
}
