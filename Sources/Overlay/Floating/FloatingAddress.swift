import CLinux
import Glibc
public import Platform

/// The proxy's floating address on this host. All calls block.
///
/// A file in the run directory names the address while the host may have it, so that the next daemon finds it.
public struct FloatingAddress: Sendable {
    /// The label of an IPv4 address. It tells the address from the host's own.
    static let label = "mfl-floating"

    let path: String
    let host: Place
    /// How the `FloatingGuard` is started; nil for none.
    let launch: RelayLaunch?

    /// The address that this host holds.
    public var held: AddressRange? { (try? Files.readText(path, limit: 64)).flatMap { AddressRange($0.trimmed) } }

    /// - Parameter isRouted: whether a provider routes the address to this host, so that it needs no neighbours.
    /// - Throws: `OverlayError` that says why this host cannot hold the address.
    public func check(_ address: AddressRange, isRouted: Bool) throws {
        let isOurs = held == address
        try host.run {
            let route = try RouteSession()
            _ = try Self.link(for: address, isRouted: isRouted, route)
            let reserved =
                try route.routes().compactMap(\.gateway)
                + route.addresses().filter { $0.prefix.length < 31 }.flatMap { [$0.prefix.first, $0.prefix.broadcast] }
            if reserved.contains(where: { $0.bytes == address.bytes }) {
                throw OverlayError(.addressUnavailable, "\(address) is the address of a router or of a whole subnet")
            }
            guard !isOurs, try route.allAddresses().contains(where: { $0.address == address }) else { return }
            throw OverlayError(.addressUnavailable, "\(address) is configured on this host. Remove it there")
        }
    }

    /// Adds the address to its interface unless it is there, and tells the neighbours.
    public func hold(_ address: AddressRange, isRouted: Bool, on loop: EventLoop) throws {
        if held != address {
            try release()
            try check(address, isRouted: isRouted)
            try Files.write(path, Array("\(address)\n".utf8))
        }
        try host.run {
            let route = try RouteSession()
            let link = try Self.link(for: address, isRouted: isRouted, route)
            try route.perform(RouteSession.addFloating(address, to: link.index, label: Self.label))
            if let mac = link.mac { try Self.announce(address, at: mac, on: link.index) }
        }
        do { try FloatingGuard.ensure(for: self, on: loop) } catch {
            Logger("floating").warning("cannot start \(FloatingGuard.command)", ["reason": "\(error)"])
        }
    }

    /// Removes the address that this host holds, if there is one.
    public func release() throws {
        if let address = held { try withdraw(address) }
        try Files.unlink(path)
    }

    /// Takes the address off its interface.
    func withdraw(_ address: AddressRange) throws {
        try host.run {
            let route = try RouteSession()
            let present = try route.allAddresses().filter { $0.address == address && $0.subnet == address }
            try route.perform(present.map { RouteSession.removeFloating(address, from: $0.link) })
        }
    }

    /// The interface whose subnet has the address. A routed address may be on any.
    private static func link(for address: AddressRange, isRouted: Bool, _ route: RouteSession) throws -> Link {
        let subnets = try route.allAddresses().filter { $0.address != address && $0.subnet.contains(address) }
        let links = try route.links()
        if let link = links.first(where: { link in subnets.contains { $0.link == link.index } }) { return link }
        guard isRouted, let loopback = links.first(where: { $0.name == "lo" }) else {
            throw OverlayError(.addressUnavailable, "\(address) is in no subnet of this host")
        }
        return loopback
    }

    /// An ARP announcement (RFC 5227, section 2.3), or an unsolicited neighbour advertisement (RFC 4861, section 7.2.6).
    static func announcement(of address: AddressRange, at mac: MACAddress) -> [UInt8] {
        // The flag O overrides cached entries. The kernel computes the checksum.
        let advertisement: [[UInt8]] = [[136, 0, 0, 0, 0x20, 0, 0, 0], address.bytes, [2, 1], mac.bytes]
        let request: [[UInt8]] = [
            [0, 1, 8, 0, 6, 4, 0, 1], mac.bytes, address.bytes, [0, 0, 0, 0, 0, 0], address.bytes,
        ]
        return (address.isIPv6 ? advertisement : request).flatMap(\.self)
    }

    /// A socket that receives the announcements of other hosts, among other packets.
    static func openAnnouncements(isIPv6: Bool) throws -> Descriptor {
        guard isIPv6 else { return try open(AF_PACKET, SOCK_DGRAM, Int32(UInt16(ETH_P_ARP).bigEndian)) }
        return try open(AF_INET6, SOCK_RAW, Int32(IPPROTO_ICMPV6))
    }

    private static func announce(_ address: AddressRange, at mac: MACAddress, on link: Int32) throws {
        guard mac.value != 0 else { return }
        let packet = announcement(of: address, at: mac)
        guard address.isIPv6 else {
            // A `sockaddr_ll` of packet(7): family, ARP, interface, and the broadcast address of 6 bytes.
            let target: [UInt8] =
                withUnsafeBytes(of: UInt16(AF_PACKET), Array.init) + [8, 6] + withUnsafeBytes(of: link, Array.init)
                + [0, 0, 0, 6, 255, 255, 255, 255, 255, 255, 0, 0]
            let socket = try open(AF_PACKET, SOCK_DGRAM, 0)
            let sent = target.withUnsafeBytes {
                sendto(
                    socket.rawValue, packet, packet.count, 0, $0.baseAddress?.assumingMemoryBound(to: sockaddr.self),
                    socklen_t($0.count))
            }
            try checked(sent, "sendto", "ARP")
            return
        }
        let socket = try open(AF_INET6, SOCK_RAW, Int32(IPPROTO_ICMPV6))
        try SocketOption.set(socket.rawValue, Int32(IPPROTO_IPV6), IPV6_MULTICAST_HOPS, 255)
        try SocketOption.set(socket.rawValue, Int32(IPPROTO_IPV6), IPV6_MULTICAST_IF, link)
        let allNodes = SocketAddress.ipv6(IPv6Address("ff02::1") ?? .any, 0)
        try checked(
            try allNodes.withSockaddr { sendto(socket.rawValue, packet, packet.count, 0, $0, $1) },
            "sendto", "ICMPv6")
    }

    private static func open(_ family: Int32, _ type: __socket_type, _ kind: Int32) throws -> Descriptor {
        Descriptor(owning: try checked(socket(family, Int32(type.rawValue | SOCK_CLOEXEC.rawValue), kind), "socket"))
    }
}

extension RouteSession {
    /// The addresses of both families, without link-local ones.
    fileprivate func allAddresses() throws -> [(link: Int32, address: AddressRange, subnet: AddressRange)] {
        let all =
            try addresses().map { ($0.link, $0.prefix.address.bytes, $0.prefix.length) }
            + ipv6Addresses().map { ($0.link, $0.prefix.address.bytes, $0.prefix.length) }
        return all.map { ($0, AddressRange(bytes: $1), AddressRange(bytes: $1, length: $2)) }
    }

    fileprivate static func addFloating(_ address: AddressRange, to link: Int32, label: String) -> Request {
        Request(RTM_NEWADDR, flags: NLM_F_CREATE | NLM_F_REPLACE, "add address \(address)") {
            write(address, link, to: &$0)
            guard address.isIPv6 else { return $0.text(IFA_LABEL, label) }
            // An `ifa_cacheinfo`: valid for ever and never preferred, so that the host's own connections do not start from it.
            $0.content(IFA_CACHEINFO, [0, 0, 0, 0, 255, 255, 255, 255] + [UInt8](repeating: 0, count: 8))
        }
    }

    fileprivate static func removeFloating(_ address: AddressRange, from link: Int32) -> Request {
        Request(RTM_DELADDR, "remove address \(address)") { write(address, link, to: &$0) }
    }

    private static func write(_ address: AddressRange, _ link: Int32, to writer: inout NetlinkWriter) {
        writer.raw([UInt8(address.isIPv6 ? AF_INET6 : AF_INET), UInt8(address.length), UInt8(IFA_F_NODAD), 0])
        writer.integer(link)
        writer.content(IFA_LOCAL, address.bytes)
        writer.content(IFA_ADDRESS, address.bytes)
    }
}
