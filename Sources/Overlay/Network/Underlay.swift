import Model
import Platform

/// The network below the overlays: the largest packet on the way to the peers.
enum Underlay {
    /// Outer IPv4, UDP and VXLAN headers and the inner Ethernet header (RFC 7348).
    static let overhead: UInt32 = 50
    /// What WireGuard adds: outer IPv4, UDP and its own header and tag are 60 bytes, and up to 15 fill the packet. `wireguard-go` does not
    /// hear of its interface's MTU once that is in another namespace, so it may fill where there is no room.
    static let encryptionOverhead: UInt32 = 80
    static let smallestMTU: UInt32 = 576
    /// What IPv6 asks of every link (RFC 8200). Where the way to the peers is narrower, their hosts divide the packets around these.
    static let smallestIPv6MTU: UInt32 = 1280
    static let largestMTU: UInt32 = 65_485

    /// The MTU of overlays: the smallest on the routes to the peers, or of the interface with this node's own address
    /// while there are none, less the headers. Runs in the calling thread's namespace.
    static func overlayMTU(from own: IPv4Address, to peers: Set<IPv4Address>) throws -> UInt32 {
        let route = try RouteSession()
        var mtus: [Int32: UInt32] = [:]
        for link in try route.links() { mtus[link.index] = link.mtu }
        var smallest: UInt32?
        for peer in peers where peer != own {
            // An unreachable peer says nothing of the size of packets.
            guard let (link, mtu) = try? route.path(to: peer), let device = mtus[link] else { continue }
            smallest = min(smallest ?? .max, min(mtu ?? device, device))
        }
        // Behind a one-to-one NAT, no interface has the address. The route to it leads through the host's uplink.
        if smallest == nil, let link = try link(with: own, route) ?? (try? route.path(to: own))?.0 {
            smallest = mtus[link]
        }
        return min(max((smallest ?? 1500), smallestMTU + overhead) - overhead, largestMTU)
    }

    /// The address that VXLAN packets are sent from: the node's own, or any if that is the outer address of a one-to-one NAT.
    static func source(for own: IPv4Address) throws -> IPv4Address {
        try link(with: own, try RouteSession()) == nil ? .any : own
    }

    private static func link(with address: IPv4Address, _ route: RouteSession) throws -> Int32? {
        try route.addresses().first { $0.prefix.address == address }?.link
    }

    /// The addresses of this host at which visitors from the internet may reach it, IPv4 first.
    static func publicAddresses() throws -> [String] {
        let route = try RouteSession()
        let links = Set(try route.links().filter { !HostNetwork.isLocalInterface($0.name) }.map(\.index))
        let ipv4 = try route.addresses().filter { links.contains($0.link) && $0.prefix.address.isPublic }
        let ipv6 = try route.ipv6Addresses(areLasting: true).filter {
            links.contains($0.link) && $0.prefix.address.isPublic
        }
        return ipv4.map { "\($0.prefix.address)" }.sorted() + ipv6.map { "\($0.prefix.address)" }.sorted()
    }
}
