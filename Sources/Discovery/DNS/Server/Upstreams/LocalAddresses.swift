import Glibc
import Platform

extension SocketAddress {
    /// The address without the port; an IPv4 address where one is mapped into IPv6. Nil for a unix socket.
    var host: HostAddress? {
        switch unmapped {
        case .ipv4(let address, _): .ipv4(address)
        case .ipv6(let address, _): .ipv6(address)
        case .unix: nil
        }
    }

    var isLoopback: Bool {
        switch self {
        case .ipv4(let address, _): address.isLoopback
        case .ipv6(let address, _): address == .loopback
        case .unix: false
        }
    }

    /// Bytes of the largest UDP reply from a socket at this address. Datagrams of 1,232 bytes are never fragmented on the way; on
    /// the loopback none are.
    var replyLimit: UInt16 { isLoopback ? QueryResponder.udpLimit : 1_232 }

    /// Whether what is sent to `other` arrives at a socket that is bound to this address.
    func isReached(by other: SocketAddress) -> Bool {
        if self == other { return true }
        return isWildcard && port == other.port && other.isOfThisHost
    }

    /// Whether the host has the address: only then can a socket be bound to it.
    private var isOfThisHost: Bool {
        let type = Int32(SOCK_DGRAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
        guard let number = try? checked(socket(family, type, 0), "socket") else { return false }
        let socket = Descriptor(owning: number)
        return (try? withPort(0).withSockaddr { bind(socket.rawValue, $0, $1) }) == 0
    }
}

extension HostAddress {
    private static let privateNetworks = [
        "127.0.0.0/8", "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "169.254.0.0/16", "100.64.0.0/10",
    ].compactMap { IPv4Prefix($0) }

    /// Of the host itself, of a link or of a private network (RFC 1918, 3927, 4193, 6598).
    var isPrivate: Bool {
        switch self {
        case .ipv4(let address): return Self.privateNetworks.contains { $0.contains(address) }
        case .ipv6(let address):
            // fc00::/7 and fe80::/10
            return address == .loopback || address.high >> 57 == 0x7E || address.high >> 54 == 0x3FA
        }
    }
}
