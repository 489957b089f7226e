public import Platform

/// The addresses of a node inside the tunnels between sites. They follow from its ID, so nobody has to allocate them.
///
/// A node that joins from another network announces its `node` address to the cluster, because private addresses of different networks
/// may be equal.
///
/// They are in 240.0.0.0/4, which Linux routes and no provider assigns (RFC 1112, section 4).
public struct SiteAddress: Sendable, Hashable {
    /// All addresses of both kinds.
    public static let range = IPv4Prefix(address: IPv4Address(246, 0, 0, 0), length: 7)

    /// Whether an address is inside the tunnels.
    public static func contains(_ address: IPv4Address) -> Bool { range.contains(address) }

    private let number: UInt32

    public init(of nodeID: String) {
        let hash = Digest.sha256(nodeID).prefix(4).reduce(UInt32(0)) { $0 << 8 | UInt32($1) }
        // The first and the last address of a range are left out.
        number = hash % 0xFF_FFFE + 1
    }

    /// The address at which other sites reach the node, directly or through a relay.
    public var node: IPv4Address { IPv4Address(value: 247 << 24 | number) }
    /// The address that is never relayed. Packets to it show whether the direct tunnel works.
    public var link: IPv4Address { IPv4Address(value: 246 << 24 | number) }
}
