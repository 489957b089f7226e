internal import CLinux
internal import Glibc

/// A bound UDP socket, whose calls wait. Several may share one address: the kernel gives each client to one of them.
public final class DatagramSocket: Sendable {
    /// Bytes of datagrams that may wait in the kernel; 4 MiB are about 5,000 queries.
    private static let receiveBuffer: Int32 = 4 << 20

    /// Where it is bound, with the port that the kernel chose where 0 was asked for.
    public let address: SocketAddress
    private let descriptor: Descriptor

    var rawValue: Int32 { descriptor.rawValue }

    /// Whether it takes datagrams to all of the host's addresses. Each answer must then come from the one that was
    /// asked.
    var isWildcard: Bool { address.isWildcard }

    /// Binds so many sockets to the address. Fails where another program has it.
    public static func open(_ address: SocketAddress, count: Int) throws(SystemError) -> [DatagramSocket] {
        // Only the first one finds out whether the address is in use: those after it may share it.
        let first = try DatagramSocket(address, isSharing: false)
        try SocketOption.set(first.rawValue, SOL_SOCKET, SO_REUSEPORT, 1)
        var sockets = [first]
        while sockets.count < count { sockets.append(try DatagramSocket(first.address, isSharing: true)) }
        return sockets
    }

    init(_ wanted: SocketAddress, isSharing: Bool, isIPv6Only: Bool = false) throws(SystemError) {
        let type = Int32(SOCK_DGRAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
        let socket = Descriptor(owning: try checked(socket(wanted.family, type, 0), "socket", "\(wanted)"))
        let number = socket.rawValue
        if isSharing { try SocketOption.set(number, SOL_SOCKET, SO_REUSEPORT, 1) }
        // More than the system's limit for root alone (socket(7)).
        if (try? SocketOption.set(number, SOL_SOCKET, SO_RCVBUFFORCE, Self.receiveBuffer)) == nil {
            try SocketOption.set(number, SOL_SOCKET, SO_RCVBUF, Self.receiveBuffer)
        }
        // DHCP or a VPN may give the host the address later.
        if wanted.family == AF_INET {
            try SocketOption.set(number, Int32(IPPROTO_IP), IP_FREEBIND, 1)
            if wanted.isWildcard { try SocketOption.set(number, Int32(IPPROTO_IP), IP_PKTINFO, 1) }
        } else {
            try SocketOption.set(number, Int32(IPPROTO_IPV6), IPV6_FREEBIND, 1)
            if isIPv6Only { try SocketOption.set(number, Int32(IPPROTO_IPV6), IPV6_V6ONLY, 1) }
            if wanted.isWildcard { try SocketOption.set(number, Int32(IPPROTO_IPV6), IPV6_RECVPKTINFO, 1) }
        }
        try checked(try wanted.withSockaddr { bind(number, $0, $1) }, "bind", "\(wanted)")
        address = try SocketAddress.local(of: number)
        descriptor = socket
    }

    /// Ends the calls that wait for datagrams, now and from now on.
    public func endReceiving() {
        // An unconnected socket is woken too, though the call reports ENOTCONN.
        _ = shutdown(rawValue, Int32(SHUT_RD))
    }
}

extension SocketAddress {
    /// 0.0.0.0 or ::, all addresses of the host.
    public var isWildcard: Bool {
        switch self {
        case .ipv4(let address, _): address == .any
        case .ipv6(let address, _): address == .any
        case .unix: false
        }
    }
}
