import CLinux
import DNS
import Glibc
import Model
import Overlay
import Platform

/// Connections from inside a container's network namespace. They need no program of its image.
struct ContainerDialer: Sendable {
    private enum Limits {
        /// For a name server, and for a handshake.
        static let answer = 3
        /// Each echo is sent so often, and awaited for a second.
        static let echoes = 2
        /// The IPv4 and ICMP headers.
        static let echoHeaders = 28
    }

    let namespace: NetworkNamespace
    private let pid: Int32
    private let hosts: String
    private let nameServer: IPv4Address?

    /// - Throws: `EngineError` for a container that does not run.
    init(_ record: ContainerRecord) throws(EngineError) {
        guard record.isAlive, let pid = record.process?.pid else {
            throw EngineError(.conflict, "container \(record.name) is not running")
        }
        let network = record.specification.network
        self.pid = pid
        namespace = .open(network.namespacePath ?? "/proc/\(pid)/ns/net")
        hosts = ContainerBundle.hosts(network, record.specification.hosts)
        nameServer = ResolvConf(network.resolverConfiguration).nameServers.lazy.compactMap { IPv4Address($0) }.first
    }

    /// The TCP addresses on which the container listens, sorted.
    func listeners() async throws -> [SocketAddress] {
        let sockets = try await runOnThread(named: "ports") { [pid] in try ListeningSocket.all(in: "/proc/\(pid)/net") }
        // That address belongs to the node's resolver.
        return Set(sockets.map(\.address)).filter { $0.hostText != "127.0.0.11" }
            .sorted { ($0.port ?? 0, $0.description) < ($1.port ?? 0, $1.description) }
    }

    /// Connects to the program that listens on a port, at whichever address.
    func connect(toPort port: UInt16, loop: EventLoop) async throws -> SocketStream {
        // Linux connects to the own host for the unspecified address.
        let listeners = try await listeners()
        guard let address = listeners.first(where: { $0.port == port }) else {
            let ports = Set(listeners.compactMap(\.port)).sorted().map(String.init).joined(separator: ", ")
            throw EngineError(
                .conflict, "nothing listens on TCP port \(port)" + (ports.isEmpty ? "" : ". Open ports: \(ports)"))
        }
        let socket = try await namespace.perform { try Self.connect(SOCK_STREAM, to: address).release() }
        return try SocketStream(adopting: Descriptor(owning: socket), loop: loop)
    }

    /// Connects to a port on 127.0.0.1, or else at the address where a program listens. Listing the listeners is slow on a busy host.
    func connect(preferringLoopback port: UInt16, loop: EventLoop) async throws -> SocketStream {
        let socket = try? await namespace.perform {
            try Self.connect(SOCK_STREAM, to: .ipv4(.loopback, port)).release()
        }
        guard let socket else { return try await connect(toPort: port, loop: loop) }
        return try SocketStream(adopting: Descriptor(owning: socket), loop: loop)
    }

    /// Looks the host up, connects to its port, and sends it small and large packets.
    func trial(of host: String, port: UInt16?) async throws -> ConnectionTrial {
        try await namespace.perform {
            var trial = ConnectionTrial()
            var addresses: [IPv4Address]?
            do { addresses = try self.addresses(of: host) } catch { trial.nameError = "\(error)" }
            trial.addresses = addresses?.map(\.description)
            guard let address = addresses?.first else { return trial }
            trial.subnet = try HostSubnet.all(nameServers: []).first { $0.prefix.contains(address) }?.prefix.description
            trial.outcome = port.map { Self.handshake(with: .ipv4(address, $0)) }
            (trial.largestEcho, trial.mtu) = (try? Self.echo(address)) ?? (0, 0)
            return trial
        }
    }

    /// The container's own IP address that a name or an address stands for; nil if it stands for another one.
    func ownAddress(_ host: String) async throws -> String? {
        try await namespace.perform {
            let candidates: [SocketAddress] =
                try IPv6Address(host).map { [.ipv6($0, 0)] } ?? (self.addresses(of: host) ?? []).map { .ipv4($0, 0) }
            guard !candidates.isEmpty else { throw EngineError(.notFound, "lookup \(host): no such host") }
            return try candidates.first(where: Self.isLocal)?.hostText
        }
    }

    /// Whether an interface of the calling thread's namespace has the address.
    private static func isLocal(_ address: SocketAddress) throws -> Bool {
        let flags = Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue)
        let socket = Descriptor(owning: try checked(Glibc.socket(address.family, flags, 0), "socket"))
        let number = socket.rawValue
        let status: Int32 = try address.withSockaddr { Glibc.bind(number, $0, $1) }
        _ = consume socket
        return status == 0
    }

    /// Nil for a name that does not exist.
    private func addresses(of host: String) throws -> [IPv4Address]? {
        if let address = IPv4Address(host) { return [address] }
        for line in hosts.split(byte: "\n") {
            let words = line.words
            if words.dropFirst().contains(host[...]), let address = IPv4Address(words[0]) { return [address] }
        }
        guard let nameServer else { return nil }
        let query = DNSMessage(id: .random(in: 0 ... .max), query: DNSQuestion(try DomainName(host), .a)).encoded()
        let socket = try Self.connect(SOCK_DGRAM, to: .ipv4(nameServer, 53))
        try checked(send(socket.rawValue, query, query.count, 0), "send", "the name server \(nameServer)")
        var bytes = [UInt8](repeating: 0, count: DNSMessage.maximumLength)
        let count = recv(socket.rawValue, &bytes, bytes.count, 0)
        guard count > 0 else { throw EngineError(.runtime, "the name server \(nameServer) does not respond") }
        let answer = try DNSMessage(decoding: Array(bytes.prefix(count)))
        guard answer.responseCode == .noError else { return nil }
        return answer.answers.compactMap { if case .a(let address) = $0.data { address } else { nil } }
    }

    private static func handshake(with address: SocketAddress) -> ConnectionTrial.Outcome {
        do {
            _ = try connect(SOCK_STREAM, to: address)
            return .connected
        } catch {
            return error.errno == ECONNREFUSED ? .refused : error.errno == EINPROGRESS ? .timedOut : .unreachable
        }
    }

    /// Sends the smallest ICMP echo, and then the largest that fits the route. The answer has the same size, so both directions count.
    private static func echo(_ address: IPv4Address) throws -> (largest: Int, mtu: Int) {
        let socket = try connect(SOCK_RAW, Int32(IPPROTO_ICMP), to: .ipv4(address, 0), seconds: 1)
        let mtu = min(Int(try SocketOption.get(socket.rawValue, Int32(IPPROTO_IP), IP_MTU)), Int(UInt16.max))
        var reply = [UInt8](repeating: 0, count: Int(UInt16.max))
        var largest = 0
        for size in [Limits.echoHeaders, mtu] {
            // Zeros do not change the checksum.
            let request: [UInt8] = [8, 0, 0xF7, 0xFF] + [UInt8](repeating: 0, count: size - Limits.echoHeaders + 4)
            for _ in 0..<Limits.echoes where largest < size {
                _ = send(socket.rawValue, request, request.count, 0)
                if recv(socket.rawValue, &reply, reply.count, 0) == size { largest = size }
            }
            if largest < size { break }
        }
        return (largest, mtu)
    }

    /// A blocking socket in the calling thread's namespace. The time limit also bounds connect(2).
    static func connect(
        _ type: __socket_type, _ kind: Int32 = 0, to address: SocketAddress, seconds: Int = Limits.answer
    ) throws(SystemError) -> Descriptor {
        let flags = Int32(type.rawValue | SOCK_CLOEXEC.rawValue)
        let socket = Descriptor(owning: try checked(Glibc.socket(address.family, flags, kind), "socket"))
        let number = socket.rawValue
        var limit = timeval(tv_sec: seconds, tv_usec: 0)
        for option in [SO_SNDTIMEO, SO_RCVTIMEO] {
            try checked(
                setsockopt(number, SOL_SOCKET, option, &limit, socklen_t(MemoryLayout<timeval>.size)), "setsockopt")
        }
        try checked(try address.withSockaddr { Glibc.connect(number, $0, $1) }, "connect", "\(address)")
        return socket
    }
}
