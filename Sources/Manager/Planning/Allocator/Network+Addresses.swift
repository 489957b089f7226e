import Model
package import Overlay
package import Platform

extension Network {
    private var pool: IPAMConfiguration.Pool? { ipam.config?.first { !$0.isIPv6 } }

    /// Nil until the allocator gave one.
    package var subnet: IPv4Prefix? { pool?.subnet.flatMap { IPv4Prefix($0) } }

    /// Nil on networks that have IPv4 only.
    package var ipv6Subnet: IPv6Prefix? { ipam.config?.first { $0.isIPv6 }?.subnet.flatMap { IPv6Prefix($0) } }

    package var gatewayAddress: IPv4Address? {
        guard let text = pool?.gateway else { return nil }
        return IPv4Address(text) ?? IPv4Prefix(text)?.address
    }

    /// An allocator for the network's addresses, all of them free; nil while it has no subnet.
    package var addressAllocator: AddressAllocator? {
        guard let subnet else { return nil }
        return AddressAllocator(
            subnet: subnet.network, gateway: gatewayAddress, range: pool?.ipRange.flatMap { IPv4Prefix($0)?.network },
            reserved: Set((pool?.auxiliaryAddresses ?? [:]).values.compactMap { IPv4Address($0) }))
    }
}

extension IPAMConfiguration.Pool {
    package var isIPv6: Bool { subnet?.utf8.contains(UInt8(ascii: ":")) ?? false }
}
