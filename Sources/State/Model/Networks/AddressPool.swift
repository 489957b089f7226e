public import Platform

/// The ranges from which new networks of the cluster get their subnets. The response of `/cluster/network/pool`, and the body of a change.
public struct AddressPool: Codable, Sendable, Equatable {
    /// The pool of a cluster whose administrator has chosen none.
    public static let standard = AddressPool(ranges: ["10.0.0.0/8"], subnetSize: 24)

    /// In CIDR notation, in the order in which they are used.
    public var ranges: [String]
    /// The prefix length of the subnets.
    public var subnetSize: UInt32

    public init(ranges: [String], subnetSize: UInt32) {
        self.ranges = ranges
        self.subnetSize = subnetSize
    }

    /// The ranges that are valid IPv4 prefixes.
    public var prefixes: [IPv4Prefix] { ranges.compactMap { IPv4Prefix($0) } }
    /// Whether the ranges are those of `standard`. Nobody has then confirmed that they are unused around the hosts.
    public var isDefault: Bool { ranges == Self.standard.ranges }

    enum CodingKeys: String, CodingKey {
        case ranges = "DefaultAddrPool"
        case subnetSize = "SubnetSize"
    }
}
