import CLinux
import Glibc
import Platform

/// The established TCP connections of one namespace (sock_diag(7), <linux/inet_diag.h>).
final class SocketDiagSession {
    /// A connection over IPv4, which may belong to an IPv6 socket.
    struct Connection: Sendable, Equatable {
        let localPort: UInt16
        let remoteAddress: IPv4Address
        let remotePort: UInt16
        fileprivate let family: UInt8
        /// `inet_diag_sockid`. Its cookie keeps the kernel from taking a listener in place of a connection that has closed.
        fileprivate let identity: [UInt8]

        /// Reads an `inet_diag_msg`. Nil for a connection over IPv6, and for a message that is too short.
        init?(_ message: ArraySlice<UInt8>) {
            let bytes = Array(message.prefix(4 + SocketDiagSession.identityLength))
            guard bytes.count == 4 + SocketDiagSession.identityLength else { return nil }
            let isIPv4 = bytes[0] == UInt8(AF_INET)
            guard isIPv4 || Array(bytes[24..<36]) == [UInt8](repeating: 0, count: 10) + [0xff, 0xff],
                let remote = IPv4Address(bytes: isIPv4 ? bytes[24..<28] : bytes[36..<40])
            else { return nil }
            localPort = UInt16(bytes[4]) << 8 | UInt16(bytes[5])
            remotePort = UInt16(bytes[6]) << 8 | UInt16(bytes[7])
            remoteAddress = remote
            family = bytes[0]
            identity = Array(bytes[4...])
        }
    }

    private static let identityLength = 48
    /// SOCK_DIAG_BY_FAMILY and SOCK_DESTROY of <linux/sock_diag.h>.
    private static let (list, destroy) = (20, 21)
    /// The bit of TCP_ESTABLISHED.
    private static let established: UInt32 = 1 << 1

    private let session: NetlinkSession

    /// Opens a socket in the calling thread's namespace.
    init() throws { session = NetlinkSession(try NetlinkSocket(family: NETLINK_SOCK_DIAG)) }

    /// Aborts connections: the local program gets ECONNABORTED, and its peer a reset.
    ///
    /// - Throws: `OverlayError` on a kernel without CONFIG_INET_DIAG_DESTROY.
    func abort(where isChosen: (Connection) -> Bool) throws {
        let any = [UInt8](repeating: 0, count: Self.identityLength)
        let connections = try [AF_INET, AF_INET6].flatMap { family in
            try session.dump(Self.request(Self.list, "list sockets", family: UInt8(family), any))
        }.compactMap { Connection($0.payload) }
        let requests = connections.filter(isChosen).map {
            Self.request(Self.destroy, "abort a connection", family: $0.family, $0.identity)
        }
        for case let error? in try session.perform(requests) where error.errno != ENOENT { throw error }
    }

    /// An `inet_diag_req_v2`.
    private static func request(_ type: Int, _ purpose: String, family: UInt8, _ identity: [UInt8])
        -> NetlinkSession.Request
    {
        NetlinkSession.Request(type, purpose) {
            $0.raw([family, UInt8(IPPROTO_TCP), 0, 0])
            $0.integer(established)
            $0.raw(identity)
        }
    }
}
