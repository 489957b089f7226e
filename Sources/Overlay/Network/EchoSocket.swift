import CLinux
import Glibc
import Platform

/// A raw socket for ICMP echoes (RFC 792), in the namespace of the thread that opens it.
final class EchoSocket: Sendable {
    /// An echo request with its checksum. Its identifier and its sequence number are 0.
    private static let request: [UInt8] = [8, 0, 0xF7, 0xFF, 0, 0, 0, 0]
    /// The most packets that one call reads.
    private static let packetLimit = 10_000

    private let socket: Descriptor

    init(from source: IPv4Address) throws {
        let type = Int32(SOCK_RAW.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)
        let socket = Descriptor(owning: try checked(Glibc.socket(AF_INET, type, Int32(IPPROTO_ICMP)), "socket"))
        let number = socket.rawValue
        try checked(try SocketAddress.ipv4(source, 0).withSockaddr { bind(number, $0, $1) }, "bind")
        self.socket = socket
    }

    /// Sends a request to each address. One that cannot be sent counts as lost.
    func send(to targets: some Sequence<IPv4Address>) {
        let number = socket.rawValue
        for target in targets {
            _ = try? SocketAddress.ipv4(target, 0).withSockaddr {
                sendto(number, Self.request, Self.request.count, 0, $0, $1)
            }
        }
    }

    /// The addresses that have answered since the last call.
    func answers() -> Set<IPv4Address> {
        var sources: Set<IPv4Address> = []
        for _ in 0..<Self.packetLimit {
            guard let packet = try? Files.read(socket.rawValue, upTo: 64), packet.count > 20 else { break }
            // An IPv4 header without options, and the type of a reply.
            guard packet[0] == 0x45, packet[20] == 0, let source = IPv4Address(bytes: Array(packet[12..<16])) else {
                continue
            }
            sources.insert(source)
        }
        return sources
    }
}
