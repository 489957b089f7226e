import APIClient
import Glibc
import HTTP
import Model
import Platform
import Synchronization

/// Opens a port of a service on this machine's loopback address.
enum PortForward: Command {
    static let syntax = Syntax(
        path: ["port-forward"], summary: "Forward a local port on 127.0.0.1 to a service",
        positionals: [
            .init("SERVICE", "A service, a task such as db.1, or a container"),
            .init(
                "[LOCAL:]PORT", "The container's TCP port, and the local port if it differs; 0 for any",
                .many),
        ],
        notes: [
            "The port need not be published. Each connection goes to a task that runs at that moment.",
            "It needs the same permissions as 'clusterctl exec', and each connection is in the audit log. "
                + "Every user of this machine can connect to the port.",
        ],
        examples: [.init("clusterctl port-forward shop_db 15432:5432", "Reach a database as 127.0.0.1:15432")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let name = arguments.positionals[0]
        let pairs = try arguments.positionals.dropFirst().map { try ports($0, arguments) }
        let container = try await session.containerForConnections(name)
        let (id, target) = (container["Id"]?.text ?? "", Target(name, at: container))
        // A missing right is reported now, and not with the first connection.
        try await session.engine.call(.post, ["containers", id, "trial"], query: [("host", "127.0.0.1")])
        let loop = try EventLoop(name: "forward")
        var listeners: [SocketListener] = []
        for (local, remote) in pairs {
            let accept = { @Sendable (client: SocketStream) in
                // Ends with the connection, or with the process.
                _ = Task { await forward(client, to: target, port: remote, session) }
            }
            let listener = try listen(on: local, forPort: remote, loop, accept)
            listeners.append(listener)
            // Many clients try ::1 first for localhost. A machine may lack it.
            let ipv6 = SocketAddress.ipv6(.loopback, listener.address.port ?? 0)
            if let second = try? SocketListener(on: ipv6, loop: loop, onAccept: accept) { listeners.append(second) }
            session.console.line("Forwarding \(listener.address) to port \(remote) of \(name)")
        }
        session.console.warn("Press Ctrl-C to stop.")
        _ = try await session.input.signal([SIGINT, SIGTERM])
        for listener in listeners { listener.close() }
    }

    private static func ports(_ text: String, _ arguments: Arguments) throws -> (local: UInt16, remote: UInt16) {
        let (first, second) = text.cut(byte: ":")
        guard let local = first.isEmpty ? 0 : UInt16(first), let remote = UInt16(second ?? first), remote > 0 else {
            throw arguments.usage("'\(text)' must be a TCP port such as 5432, or two such as 15432:5432")
        }
        return (local, remote)
    }

    private static func listen(
        on local: UInt16, forPort remote: UInt16, _ loop: EventLoop,
        _ accept: @escaping @Sendable (SocketStream) -> Void
    ) throws -> SocketListener {
        do { return try SocketListener(on: .ipv4(.loopback, local), loop: loop, onAccept: accept) } catch {
            throw Failure(
                "cannot listen on 127.0.0.1:\(local): \(error.reason)",
                hint: "Choose another port, or let 0:\(remote) choose a free one.")
        }
    }

    private static func forward(_ client: SocketStream, to target: Target, port: UInt16, _ session: Session) async {
        defer { client.close() }
        do {
            let server = try await target.connect(to: port, session)
            defer { server.close() }
            await client.relay(with: server, on: client.loop)
        } catch {
            let words = (error as? EngineError)?.plainMessage ?? "\(error)".lines.joined(separator: ". ")
            session.console.warn("A connection to \(target.name):\(port) failed: \(Terminal.harmless(words))")
        }
    }
}

/// The service or container that connections go to.
private final class Target: Sendable {
    let name: String
    /// The name of the container that took the last connection. The audit log shows it, and with it the service.
    private let container: Mutex<String>
    /// Through ssh, each connection is a login, and sshd refuses some of more than ten that begin at once.
    private let opening = Gate(width: 8)

    init(_ name: String, at description: JSONValue) {
        self.name = name
        container = Mutex(Self.name(in: description))
    }

    func connect(to port: UInt16, _ session: Session) async throws -> any ByteStream {
        await opening.enter()
        defer { opening.leave() }
        func open(_ container: String) async throws -> any ByteStream {
            try await session.connect(["containers", container, "forward", "\(port)"], hasTerminal: true).stream
        }
        let last = container.withLock { $0 }
        do { return try await open(last) } catch let error as EngineError {
            // Its task may have been replaced.
            let present = Self.name(in: try await session.containerForConnections(name))
            guard present != last else { throw error }
            container.withLock { $0 = present }
            return try await open(present)
        }
    }

    private static func name(in description: JSONValue) -> String {
        String((description["Name"]?.text ?? "").trimmingPrefix("/"))
    }
}
