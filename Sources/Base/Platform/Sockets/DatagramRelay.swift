internal import CLinux
internal import Glibc

/// Forwards the UDP datagrams of an IPv6 address to a target, and the answers back. Each client has its own socket to the target.
public actor DatagramRelay {
    /// Beyond this number, the client that has been idle longest is forgotten.
    private static let clientLimit = 4_096
    /// As long as the kernel tracks an answered UDP flow.
    private static let idleLimit = Duration.seconds(120)

    private final class Client {
        let socket: Descriptor
        var path: ReturnPath
        var usedAt = Duration.zero
        var watch: EventLoop.Watch?

        init(_ socket: consuming Descriptor, _ path: ReturnPath) {
            self.socket = socket
            self.path = path
        }

        deinit { watch?.cancel() }
    }

    private nonisolated let loop: EventLoop
    private let socket: DatagramSocket
    private let target: SocketAddress
    private var watch: EventLoop.Watch?
    private var clients: [SocketAddress: Client] = [:]

    public nonisolated var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }

    /// Binds the address, and forwards until the object is released.
    public init(from address: SocketAddress, to target: SocketAddress, loop: EventLoop) async throws {
        (self.loop, self.target) = (loop, target)
        socket = try DatagramSocket(address, isSharing: false, isIPv6Only: true)
        watch = try loop.watch(socket.rawValue, for: .readable) { [weak self] _ in
            self?.assumeIsolated { try? $0.forward() }
        }
        forgetIdleClients()
    }

    deinit { watch?.cancel() }

    /// Room for the longest datagram. It is allocated with the first one, because a container may publish thousands of ports.
    private lazy var buffer = [UInt8](repeating: 0, count: 1 << 16)

    private func forward() throws {
        guard let (count, sender, path) = socket.receive(into: &buffer) else { return }
        let client = try clients[sender] ?? connect(sender, path)
        (client.path, client.usedAt) = (path, loop.time.monotonic)
        _ = send(client.socket.rawValue, buffer, count, 0)
    }

    private func answer(_ address: SocketAddress) {
        guard let client = clients[address] else { return }
        let count = buffer.withUnsafeMutableBytes { recv(client.socket.rawValue, $0.baseAddress, $0.count, 0) }
        guard count >= 0 else { return }
        client.usedAt = loop.time.monotonic
        client.path.send(Array(buffer[..<count]), on: socket)
    }

    private func connect(_ address: SocketAddress, _ path: ReturnPath) throws -> Client {
        if clients.count >= Self.clientLimit, let idlest = clients.min(by: { $0.value.usedAt < $1.value.usedAt }) {
            clients[idlest.key] = nil
        }
        let type = Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)
        let client = Client(Descriptor(owning: try checked(Glibc.socket(target.family, type, 0), "socket")), path)
        let number = client.socket.rawValue
        try checked(try target.withSockaddr { Glibc.connect(number, $0, $1) }, "connect", "\(target)")
        client.watch = try loop.watch(number, for: .readable) { [weak self] _ in
            self?.assumeIsolated { $0.answer(address) }
        }
        clients[address] = client
        return client
    }

    private func forgetIdleClients() {
        clients = clients.filter { loop.time.monotonic - $0.value.usedAt < Self.idleLimit }
        loop.schedule(after: Self.idleLimit) { [weak self] in self?.assumeIsolated { $0.forgetIdleClients() } }
    }
}
