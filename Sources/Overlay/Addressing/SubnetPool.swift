public import Platform

/// Cuts subnets of one length out of a larger prefix, lowest first, so that equal histories give equal subnets.
///
/// A pure value: the manager's allocator rebuilds it from the networks in the store with `reserve`.
public struct SubnetPool: Sendable, Equatable {
    /// Where the subnet of the network that carries published ports comes from, the first free one.
    public static let ingressDefaults: [IPv4Prefix] =
        (0...255).reversed().map { IPv4Prefix(address: IPv4Address(10, $0, 0, 0), length: 16) }
        + (17...31).reversed().map { IPv4Prefix(address: IPv4Address(172, $0, 0, 0), length: 16) }
    /// Where each node takes the subnet of its gateway bridge from. Docker leaves 172.16.0.0/16 alone, so offices and VPNs use it.
    public static let gatewayDefault: SubnetPool = {
        let first = IPv4Address(172, 16, 0, 0)
        var pool = SubnetPool(base: IPv4Prefix(address: first, length: 12), subnetLength: 16)
        pool.insert(IPv4Prefix(address: first, length: 16))
        return pool
    }()

    public let base: IPv4Prefix
    /// Prefix length of the subnets given out.
    public let subnetLength: Int
    /// In use, ordered by address.
    public private(set) var reserved: [IPv4Prefix] = []

    /// - Precondition: `subnetLength` is between the base's length and 30.
    public init(base: IPv4Prefix, subnetLength: Int) {
        precondition(subnetLength >= base.length && subnetLength <= 30)
        self.base = base
        self.subnetLength = subnetLength
    }

    /// Takes the lowest free subnet that overlaps neither a reserved one nor any of `others` (the hosts' routes).
    public mutating func allocate(avoiding others: [IPv4Prefix] = []) throws(OverlayError) -> IPv4Prefix {
        let step = UInt64(1) << UInt64(32 - subnetLength)
        var start = UInt64(base.first.value)
        for obstacle in (reserved + others).sorted(by: { $0.first < $1.first }) {
            // All that come later begin behind the gap.
            if UInt64(obstacle.first.value) >= start + step { break }
            let next = UInt64(obstacle.last.value) + 1
            if next > start { start = (next + step - 1) / step * step }
        }
        if start + step - 1 <= UInt64(base.last.value) {
            let subnet = IPv4Prefix(address: IPv4Address(value: UInt32(start)), length: subnetLength)
            insert(subnet)
            return subnet
        }
        throw OverlayError(
            .subnetsExhausted, "no free /\(subnetLength) in the address pool \(base): \(reserved.count) in use")
    }

    /// A subnet of the first pool that has one; nil if none has.
    public static func subnet(of pools: [IPv4Prefix], length: Int, avoiding others: [IPv4Prefix]) -> IPv4Prefix? {
        for base in pools where base.length <= 30 {
            var pool = SubnetPool(base: base, subnetLength: min(max(length, base.length), 30))
            if let subnet = try? pool.allocate(avoiding: others) { return subnet }
        }
        return nil
    }

    /// Takes a subnet that its owner named; it may lie outside the pool.
    public mutating func reserve(_ subnet: IPv4Prefix) throws(OverlayError) {
        if let taken = reserved.first(where: { $0.overlaps(subnet) }) {
            throw OverlayError(.subnetOverlaps, "subnet \(subnet) overlaps \(taken), which is in use")
        }
        insert(subnet)
    }

    /// Gives a subnet back; one that is not reserved is ignored.
    public mutating func release(_ subnet: IPv4Prefix) {
        reserved.removeAll { $0 == subnet }
    }

    private mutating func insert(_ subnet: IPv4Prefix) {
        let place = reserved.firstIndex { $0.first > subnet.first } ?? reserved.endIndex
        reserved.insert(subnet, at: place)
    }
}
