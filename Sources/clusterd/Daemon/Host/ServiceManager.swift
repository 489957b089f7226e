import Glibc
import Platform

/// Tells systemd that this service is ready, so that `systemctl start clusterd && clusterctl init` finds the API.
///
/// Source: sd_notify(3).
struct ServiceManager {
    /// Nil where nobody wants to know.
    private let socket: String?

    /// Takes the variable out of the environment, because the runtimes of containers look for it as well. To be called while there is only
    /// one thread that reads the environment.
    init() {
        socket = getenv("NOTIFY_SOCKET").map { String(cString: $0) }
        unsetenv("NOTIFY_SOCKET")
    }

    init(socket: String?) { self.socket = socket }

    func tellReady() throws(SystemError) {
        guard let socket, socket.hasPrefix("/") else { return }
        let descriptor = Descriptor(
            owning: try checked(
                Glibc.socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0), "socket"))
        try checked(
            try SocketAddress.unix(socket).withSockaddr { connect(descriptor.rawValue, $0, $1) }, "connect", socket)
        let message = Array("READY=1".utf8)
        try checked(send(descriptor.rawValue, message, message.count, Int32(MSG_NOSIGNAL)), "send", socket)
    }
}
