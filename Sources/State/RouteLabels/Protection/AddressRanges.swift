import Platform

/// A set of IPv4 and IPv6 addresses.
struct AddressRanges: Equatable {
    /// The network bits of each prefix, after one bit for its IP version.
    private let prefixes: [[Bool]]

    /// - Parameter ranges: as `RouteValue.ranges` returns them.
    init(_ ranges: [String]) {
        func bits(_ bytes: [UInt8], _ length: Int) -> [Bool] {
            [bytes.count > 4] + (0..<length).map { bytes[$0 / 8] & (0x80 >> UInt8($0 % 8)) != 0 }
        }
        prefixes = ranges.compactMap { range in
            IPv4Prefix(range).map { bits($0.address.bytes, $0.length) }
                ?? IPv6Prefix(range).map { bits($0.address.bytes, $0.length) }
        }
    }

    /// Whether it has all addresses of the other set, however the two are divided into prefixes.
    func contains(_ other: AddressRanges) -> Bool {
        self == other || other.prefixes.allSatisfy { Self.cover(prefixes, $0) }
    }

    /// The recursion ends at the length of the longest prefix.
    private static func cover(_ prefixes: [[Bool]], _ block: [Bool]) -> Bool {
        if prefixes.contains(where: block.starts(with:)) { return true }
        let parts = prefixes.filter { $0.starts(with: block) }
        return !parts.isEmpty && cover(parts, block + [false]) && cover(parts, block + [true])
    }
}
