import HTTP
import Model
import Planning
import Platform
import Store

/// IPv6 subnets of overlay networks. Addresses there follow the IPv4 addresses (`SubnetPair`).
extension NetworkRequest {
    /// Random subnets that are tried. With 40 random bits the first one is free.
    private static let attempts = 100
    /// Where hosts have no addresses that are good for several links.
    private static let special = ["::/8", "fe80::/10", "ff00::/8"].compactMap { IPv6Prefix($0) }

    /// The subnet that the user chose, or one that no other network has.
    ///
    /// - Parameter pool: the IPv4 subnet; nil if the allocator chooses it.
    static func ipv6Pool(
        _ requested: IPAMConfiguration.Pool?, beside pool: IPAMConfiguration.Pool?, in view: AccessView
    ) throws -> IPAMConfiguration.Pool {
        // Of a subnet that is yet to be chosen, only the size matters.
        let size = Int(view.snapshot.all(Cluster.self).first?.subnetSize ?? 24)
        let other = pool?.subnet.flatMap { IPv4Prefix($0) } ?? IPv4Prefix(address: .any, length: size)
        let gateway = pool?.gateway.flatMap { IPv4Address($0) } ?? other.first.advanced(by: 1)
        let subnet = try requested.map { try checked($0, beside: other, in: view) } ?? ownSubnet(in: view.snapshot)
        let ipv6Gateway = SubnetPair(other, subnet).address(like: gateway)
        if let text = requested?.gateway, !text.isEmpty, IPv6Address(text) != ipv6Gateway {
            throw ServiceValidation.unsupported(
                "the IPv6 gateway \(text.prefix(60)) (only \(ipv6Gateway), which goes with the IPv4 gateway)")
        }
        return IPAMConfiguration.Pool(subnet: "\(subnet)", gateway: "\(ipv6Gateway)")
    }

    private static func checked(
        _ pool: IPAMConfiguration.Pool, beside other: IPv4Prefix, in view: AccessView
    ) throws -> IPv6Prefix {
        let text = pool.subnet ?? ""
        guard let subnet = IPv6Prefix(text), subnet == subnet.network, subnet.length >= 8,
            !special.contains(where: subnet.overlaps)
        else {
            throw HTTPError(
                .badRequest, "invalid subnet \(text.prefix(60)): it must be an IPv6 network, such as fd00:5::/64")
        }
        guard SubnetPair(other, subnet).isComplete else {
            throw HTTPError(
                .badRequest,
                "invalid subnet \(subnet): it has fewer addresses than the IPv4 subnet. Its prefix length can be "
                    + "\(96 + other.length) at most")
        }
        guard pool.ipRange?.isEmpty ?? true, pool.auxiliaryAddresses?.isEmpty ?? true else {
            throw ServiceValidation.unsupported("an address range or an auxiliary address of an IPv6 subnet")
        }
        for network in view.snapshot.all(Network.self) {
            if let taken = network.ipv6Subnet, taken.overlaps(subnet) {
                throw overlap(with: "\(taken)", of: network, in: view)
            }
        }
        return subnet
    }

    /// A subnet for this network alone (RFC 4193).
    private static func ownSubnet(in snapshot: Snapshot) throws -> IPv6Prefix {
        let taken = snapshot.all(Network.self).compactMap(\.ipv6Subnet)
        for _ in 0..<attempts {
            let random = UInt64.random(in: 0..<(1 << 40))
            let subnet = IPv6Prefix(address: IPv6Address(high: 0xfd << 56 | random << 16, low: 0), length: 64)
            if !taken.contains(where: subnet.overlaps) { return subnet }
        }
        throw HTTPError(
            .conflict,
            "networks use all of fd00::/8. Choose an IPv6 subnet with --subnet, or with ipam.config in a Compose file")
    }
}
