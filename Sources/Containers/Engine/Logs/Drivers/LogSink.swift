import CLinux
import Channels
import Glibc
import Platform

/// An open way to a log server.
enum LogSink: Sendable {
    case datagrams(LogDatagrams)
    case stream(any ByteStream)

    /// How long a receiver may take no datagram.
    private static let patience = 200
    private static let pause: Duration = .milliseconds(5)
    /// After so long without a word from its host, a server is lost. One that is only slow may take nothing for as long.
    private static let lossLimit: Duration = .seconds(60)
    private static let handshakeLimit: Duration = .seconds(10)

    static func open(_ destination: LogDestination, loop: EventLoop) async throws -> LogSink {
        let addresses: [SocketAddress] =
            switch destination.address {
            case .socket(let path): [.unix(path)]
            case .host(let name, let port): try await HostLookup.addresses(of: name, port: port)
            }
        var failure: any Error = SystemError(errno: EHOSTUNREACH, call: "connect")
        for address in addresses {
            do {
                switch destination.transport {
                case .datagrams: return .datagrams(try LogDatagrams(to: address))
                case .stream:
                    let stream = try await SocketStream.connect(to: address, loop: loop)
                    try stream.endWhenLost(within: lossLimit)
                    guard let security = destination.security, case .host(let name, _) = destination.address else {
                        closeWithServer(stream)
                        return .stream(stream)
                    }
                    let secured = try await secure(stream, for: name, security, loop)
                    closeWithServer(secured)
                    return .stream(secured)
                }
            } catch { failure = error }
        }
        throw failure
    }

    private static func secure(
        _ stream: SocketStream, for host: String, _ options: TLSClientOptions, _ loop: EventLoop
    ) async throws -> TLSStream {
        // Anew for each connection: certificates are renewed.
        let context = try await runOnThread(named: "log-tls") { try options.context(for: host) }
        return try await TLSStream.handshake(over: stream, context, within: handshakeLimit, on: loop)
    }

    /// A log server has nothing to say but that it ends the connection: with TLS 1.3 also that it refuses the client's certificate. The
    /// next line is then sent by another connection: the kernel would still take it for this one, and lose it. Ends with the stream.
    private static func closeWithServer(_ stream: any ByteStream) {
        Task {
            while let bytes = try? await stream.read(upTo: 4_096), !bytes.isEmpty {}
            stream.close()
        }
    }

    func send(_ message: [UInt8], _ time: any TimeSource) async throws {
        switch self {
        case .stream(let stream): try await stream.write(message)
        case .datagrams(let socket):
            for _ in 0..<Self.patience {
                if try socket.send(message) { return }
                try await time.pause(for: Self.pause)
            }
            throw SystemError(errno: ETIMEDOUT, call: "send")
        }
    }

    func close() { if case .stream(let stream) = self { stream.close() } }
}

/// A connected datagram socket.
final class LogDatagrams: Sendable {
    private let descriptor: Descriptor

    init(to address: SocketAddress) throws(SystemError) {
        let type = Int32(SOCK_DGRAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue) | Int32(SOCK_NONBLOCK.rawValue)
        descriptor = Descriptor(owning: try checked(socket(address.family, type, 0), "socket", "\(address)"))
        let number = descriptor.rawValue
        try checked(try address.withSockaddr { connect(number, $0, $1) }, "connect", "\(address)")
    }

    /// False if the receiver has no room at the moment. One that a datagram is too large for gets its beginning.
    func send(_ message: [UInt8]) throws(SystemError) -> Bool {
        var length = message.count
        while true {
            if Glibc.send(descriptor.rawValue, message, length, Int32(MSG_NOSIGNAL)) >= 0 { return true }
            switch errno {
            case EINTR: continue
            case EAGAIN, ENOBUFS: return false
            case EMSGSIZE where length > 512: length /= 2
            default: throw SystemError.last("send")
            }
        }
    }
}
