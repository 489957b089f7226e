import CLinux
import Glibc
import Platform

/// Where the OCI runtime hands over the terminal that it has made for a process (runc's manual, "Terminals and Standard IO"): one descriptor over a unix
/// socket.
final class ConsoleSocket: Sendable {
    /// TIOCGPTPEER of ioctl_tty(2).
    private static let openPeer: UInt = 0x5441

    let path: String
    private let listener: Descriptor

    init(path: String) throws {
        let type = Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
        listener = Descriptor(owning: try checked(socket(AF_UNIX, type, 0), "socket", path))
        self.path = path
        let number = listener.rawValue
        unlink(path)
        try checked(try SocketAddress.unix(path).withSockaddr { bind(number, $0, $1) }, "bind", path)
        try checked(listen(number, 1), "listen", path)
    }

    deinit { unlink(path) }

    /// Waits for the terminal, and gives it to a user of the host. Blocks until the runtime sends it, or until `close`.
    ///
    /// crun 1.8 leaves the terminal to root. It does not wait for this call, so call it before the runtime has started the process.
    func receive(for owner: uid_t?) throws -> Descriptor {
        var accepted: Int32
        repeat {
            accepted = cl_accept4(listener.rawValue, nil, nil, Int32(SOCK_CLOEXEC.rawValue))
        } while accepted < 0 && errno == EINTR
        let connection = Descriptor(owning: try checked(accepted, "accept4", path))
        let terminal = Descriptor(owning: try checked(cl_receive_descriptor(connection.rawValue), "recvmsg", path))
        if let owner {
            let peer = Descriptor(
                owning: try checked(
                    ioctl(terminal.rawValue, Self.openPeer, O_RDWR | O_NOCTTY | O_CLOEXEC), "ioctl", path))
            try checked(fchown(peer.rawValue, owner, .max), "fchown", path)
        }
        return terminal
    }

    /// Ends a `receive` for which no terminal has been sent.
    func close() { shutdown(listener.rawValue, Int32(SHUT_RDWR)) }
}
