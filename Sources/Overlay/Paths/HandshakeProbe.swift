import CLinux
import Glibc
import Platform

/// Tests whether TCP packets reach an address. The kernel builds them, so they pass the network card's offloads as a task's do.
enum HandshakeProbe {
    /// Long enough for the SYN to be sent three times.
    private static let timeout = timeval(tv_sec: 3, tv_usec: 300_000)

    /// Connects from the calling thread's namespace to port 0, where nothing can listen. Returns true if not even a reset comes back.
    static func timesOut(at address: IPv4Address) throws -> Bool {
        let type = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue)
        let socket = Descriptor(owning: try checked(Glibc.socket(AF_INET, type, 0), "socket"))
        let number = socket.rawValue
        try checked(
            setsockopt(number, SOL_SOCKET, SO_SNDTIMEO, [timeout], socklen_t(MemoryLayout<timeval>.size)), "setsockopt")
        let failure = try SocketAddress.ipv4(address, 0).withSockaddr { connect(number, $0, $1) == 0 ? 0 : errno }
        _ = consume socket
        return failure == EINPROGRESS
    }
}
