public import Model
import Platform

extension AddressPool {
    private static let specialRanges: [(prefix: IPv4Prefix, use: String)] = [
        (IPv4Prefix(address: .any, length: 8), "reserved"),
        (IPv4Prefix(address: IPv4Address(127, 0, 0, 0), length: 8), "loopback"),
        (IPv4Prefix(address: IPv4Address(169, 254, 0, 0), length: 16), "link-local"),
        (IPv4Prefix(address: IPv4Address(224, 0, 0, 0), length: 3), "multicast and reserved"),
    ]

    /// Why networks cannot take their subnets from this range, and what to do; nil if they can.
    public func problem(withRange text: String) -> String? {
        guard let range = IPv4Prefix(text), range.address == range.first else {
            return "it must be an IPv4 prefix such as 10.20.0.0/16"
        }
        if let special = Self.specialRanges.first(where: { $0.prefix.overlaps(range) }) {
            return
                "it overlaps the \(special.use) addresses \(special.prefix). Choose a private range such as 10.20.0.0/16"
        }
        guard range.length > Int(subnetSize) else { return nil }
        return "it is smaller than one subnet of /\(subnetSize). Choose a larger range, or a longer mask length"
    }
}
