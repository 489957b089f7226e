import Model
import Platform

/// `clusterd relay SOCKET`: accepts IPv6 connections on published ports, and passes them to the same ports on IPv4. It outlives the daemon.
///
/// The kernel cannot translate between the IP versions, and many programs in containers listen on IPv4 only.
public actor RelayProcess {
    public static let command = "relay"
    /// Each connection takes one of the host's 28,000 client ports.
    private static let connectionLimit = 16_384
    private static let listBytes = 16 << 20
    private static let lostPeerLimit = Duration.seconds(120)

    private nonisolated let loop: EventLoop
    private var control: SocketListener?
    /// Releasing a listener closes its port.
    private var listeners: [RelayedPort: any Sendable] = [:]
    private var connections = 0
    private let end = Signal()

    public nonisolated var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }

    init(loop: EventLoop) { self.loop = loop }

    /// Returns the exit status.
    public static func run(socket: String) async -> Int32 {
        Files.raiseDescriptorLimit()
        do { try await RelayProcess(loop: EventLoop(name: "relay")).serve(socket) } catch {
            Logger("relay").error("cannot start", ["reason": "\(error)"])
            return 1
        }
        return 0
    }

    /// Returns once the daemon has sent an empty list and the last connection has ended.
    func serve(_ socket: String) async throws {
        control = try SocketListener(on: .unix(socket), loop: loop, mode: 0o600) { daemon in
            // Ends with the daemon's connection.
            Task { try? await self.takePorts(from: daemon) }
        }
        for await _ in end.wakes where control == nil && connections == 0 { return }
    }

    private func takePorts(from daemon: SocketStream) async throws {
        defer { daemon.close() }
        var list: [UInt8] = []
        while list.count <= Self.listBytes, case let piece = try await daemon.read(upTo: 64 << 10), !piece.isEmpty {
            list += piece
        }
        let ports = try JSON.decode([RelayedPort].self, from: list)
        let wanted = Set(ports)
        listeners = listeners.filter { wanted.contains($0.key) }
        var problems: [String] = []
        for port in ports where listeners[port] == nil {
            do { listeners[port] = try await listen(on: port) } catch { problems.append("\(error)") }
        }
        if ports.isEmpty {
            control?.close()
            control = nil
            end.wake()
        }
        if !problems.isEmpty { try await daemon.write(Array(problems.prefix(5).joined(separator: "; ").utf8)) }
    }

    private func listen(on port: RelayedPort) async throws -> any Sendable {
        let address = SocketAddress.ipv6(port.isLocal ? .loopback : .any, port.number)
        let target = SocketAddress.ipv4(PortRelay.target, port.number)
        if port.transport == .udp { return try await DatagramRelay(from: address, to: target, loop: loop) }
        return try SocketListener(on: address, loop: loop, isIPv6Only: true) { client in
            // Ends with the connection.
            Task { await self.relay(client, to: target) }
        }
    }

    private func relay(_ client: SocketStream, to target: SocketAddress) async {
        connections += 1
        defer {
            client.close()
            connections -= 1
            if control == nil { end.wake() }
        }
        guard connections <= Self.connectionLimit, let server = try? await SocketStream.connect(to: target, loop: loop)
        else { return }
        defer { server.close() }
        for stream in [client, server] { try? stream.endWhenLost(within: Self.lostPeerLimit, mayStall: true) }
        await client.relay(with: server, on: loop)
    }
}
