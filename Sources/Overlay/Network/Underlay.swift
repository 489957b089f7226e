import CLinux
import Glibc
import Model
import Platform

/// The network below the overlays: the host's addresses, and the largest packet on the way to the peers.
struct Underlay: Sendable {
    /// Outer IPv4, UDP and VXLAN headers and the inner Ethernet header (RFC 7348).
    static let overhead: UInt32 = 50
    /// What WireGuard adds: outer IPv4, UDP and its own header and tag are 60 bytes, and up to 15 fill the packet. `wireguard-go` does not
    /// hear of its interface's MTU once that is in another namespace, so it may fill where there is no room.
    static let encryptionOverhead: UInt32 = 80
    static let smallestMTU: UInt32 = 576
    /// What IPv6 asks of every link (RFC 8200). Where the way to the peers is narrower, their hosts divide the packets around these.
    static let smallestIPv6MTU: UInt32 = 1280
    static let largestMTU: UInt32 = 65_485

    /// The MTU of overlays: the smallest on the routes to the peers, or of the interface with this node's own address while there are
    /// none, less the headers.
    private(set) var mtu = 1500 - overhead
    /// The address that VXLAN packets are sent from: the node's own, or any if that is the outer address of a one-to-one NAT or is inside
    /// the tunnels between sites.
    private(set) var source = IPv4Address.any
    /// The interface with that address.
    private(set) var interface: String?

    init() {}

    /// Reads the routes of the calling thread's namespace.
    init(from own: IPv4Address, to peers: Set<IPv4Address>) throws {
        let route = try RouteSession()
        let links = Dictionary(try route.links().map { ($0.index, $0) }) { first, _ in first }
        let ownLink = try route.addresses().first { $0.prefix.address == own }.flatMap { links[$0.link] }
        if let ownLink, !SiteAddress.contains(own) {
            source = own
            interface = ownLink.name
        }
        var smallest: UInt32?
        for peer in peers where peer != own {
            // An unreachable peer says nothing of the size of packets.
            guard let (link, mtu) = try? route.path(to: peer), let device = links[link]?.mtu else { continue }
            smallest = min(smallest ?? .max, min(mtu ?? device, device))
        }
        // Behind a one-to-one NAT, no interface has the address. The route to it leads through the host's uplink.
        let path = smallest ?? ownLink?.mtu ?? (try? route.path(to: own)).flatMap { links[$0.link]?.mtu } ?? 1500
        mtu = min(max(path, Self.smallestMTU + Self.overhead) - Self.overhead, Self.largestMTU)
    }

    /// The smallest MTU of the host's own interfaces that have a default route or a public IPv6 address.
    static func uplinkMTU() throws -> UInt32 {
        let route = try RouteSession()
        let uplinks = Set(
            try route.routes().filter { $0.destination.length == 0 }.compactMap(\.link)
                + route.ipv6Addresses().filter(\.prefix.address.isPublic).map(\.link))
        return try route.links().filter { uplinks.contains($0.index) && !HostNetwork.isLocalInterface($0.name) }
            .map(\.mtu).min() ?? 1500
    }

    /// The address while the host has it. After that, another one of the host in the same subnet, as a DHCP server gives it.
    static func localAddress(formerly former: IPv4Address) throws -> IPv4Address {
        let own = try RouteSession().addresses().map(\.prefix)
        return own.contains { $0.address == former } ? former : own.first { $0.contains(former) }?.address ?? former
    }

    /// Whether the host has a route to an address. Connecting a UDP socket sends nothing.
    static func isRoutable(_ address: SocketAddress) -> Bool {
        let number = socket(address.family, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard number >= 0 else { return false }
        let socket = Descriptor(owning: number)
        return (try? address.withSockaddr { connect(socket.rawValue, $0, $1) }) == 0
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
