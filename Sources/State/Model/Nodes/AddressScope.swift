package import Platform

extension IPv4Address {
    /// RFC 1918, and the range of carrier-grade NAT, which VPNs use too (RFC 6598).
    private static let privateRanges = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10"]
        .compactMap { IPv4Prefix($0) }
    private static let linkLocal = IPv4Prefix(address: IPv4Address(169, 254, 0, 0), length: 16)

    /// Whether it belongs to a private network.
    package var isPrivate: Bool { Self.privateRanges.contains { $0.contains(self) } }

    /// Whether the internet may have a route to it.
    package var isPublic: Bool {
        !isPrivate && !isLoopback && !Self.linkLocal.contains(self) && !SiteAddress.range.contains(self)
    }
}

extension IPv6Address {
    /// Whether it is a global unicast address (2000::/3).
    package var isPublic: Bool { bytes[0] & 0xE0 == 0x20 }
}

extension HostNetwork {
    /// Whether an interface belongs to loopback, to containers, to virtual machines or to the cluster.
    package static func isLocalInterface(_ name: String) -> Bool {
        ["lo", "docker", "br-", "virbr", "lxcbr", "lxdbr", "cni", "podman", "mgw-", "mst-", "mfl-"].contains(
            where: name.hasPrefix(bytes:))
    }
}

extension Node {
    /// The addresses at which visitors reach it: its public ones, or else that in the cluster.
    package var visitorAddresses: [String] {
        description.hostNetwork?.publicAddresses ?? [status.address].compactMap(\.self)
    }
}
