import Glibc
import Platform
import TestSupport
import Testing

@testable import DNS

/// A name server on a port of the loopback, and clients of it.
final class NameServerBed: Sendable {
    let loop: EventLoop
    let directory: TableDirectory
    let metrics = Metrics()
    let server: NameServer
    let address: SocketAddress

    /// The server at a free port, unless `settings` names one.
    init(
        _ directory: TableDirectory = .example(), address: SocketAddress = .ipv4(.loopback, 0),
        upstreams: DNSServerSettings.Upstreams = .none, loop: EventLoop? = nil
    ) async throws {
        // A client that a busy machine holds up is not cut off. Upstream servers are waited for in real time.
        let time: any TimeSource = if case .none = upstreams { HandClock() } else { SystemTime() }
        self.loop = try loop ?? EventLoop(name: "test-dns", time: time)
        self.directory = directory
        var settings = DNSServerSettings()
        settings.address = address
        settings.upstreams = upstreams
        server = try NameServer(settings, directory: directory, loop: self.loop, metrics: metrics)
        do {
            self.address = try await server.start()
        } catch {
            self.loop.stop()
            throw error
        }
    }

    func close() {
        server.stop()
        loop.stop()
    }

    func count(_ result: String) -> UInt64 {
        metrics.counter("martlet_dns_queries_total", "", labels: ["result": result]).value
    }

    func connect(to host: IPv4Address = .loopback) throws -> Descriptor {
        try Self.connect(to: .ipv4(host, address.port ?? 0))
    }

    /// A socket that takes answers from this address only.
    static func connect(to target: SocketAddress) throws -> Descriptor {
        let type = Int32(SOCK_DGRAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
        let client = Descriptor(owning: try checked(socket(AF_INET, type, 0), "socket"))
        var timeout = timeval(tv_sec: 120, tv_usec: 0)
        setsockopt(client.rawValue, SOL_SOCKET, SO_RCVTIMEO, &timeout, socklen_t(MemoryLayout<timeval>.size))
        try checked(try target.withSockaddr { Glibc.connect(client.rawValue, $0, $1) }, "connect")
        return client
    }

    static func send(_ query: DNSMessage, on client: borrowing Descriptor) throws {
        let bytes = query.encoded()
        try checked(Glibc.send(client.rawValue, bytes, bytes.count, 0), "send")
    }

    static func receive(on client: borrowing Descriptor) throws -> DNSMessage {
        var bytes = [UInt8](repeating: 0, count: 4_096)
        let count = try checked(recv(client.rawValue, &bytes, bytes.count, 0), "recv")
        return try DNSMessage(decoding: Array(bytes[..<count]))
    }

    /// Asks over UDP, on a thread of its own.
    func ask(_ name: String, _ type: RecordType = .a, at host: IPv4Address = .loopback) async throws -> DNSMessage {
        try await askTimed(name, type, at: host).reply
    }

    /// The same with the time that the client waited, which other tests on this machine do not prolong.
    func askTimed(
        _ name: String, _ type: RecordType = .a, at host: IPv4Address = .loopback
    ) async throws -> (reply: DNSMessage, time: Duration) {
        let query = DNSMessage(id: .random(in: 0 ... .max), query: DNSQuestion(try DomainName(name), type))
        let answer = try await runOnThread(named: "test-client") {
            let client = try self.connect(to: host)
            let start = ContinuousClock.now
            try Self.send(query, on: client)
            let reply = try Self.receive(on: client)
            return (reply, ContinuousClock.now - start)
        }
        #expect(answer.0.id == query.id)
        return answer
    }

    func askOverTCP(_ name: String, _ type: RecordType = .a) async throws -> DNSMessage {
        let stream = try await SocketStream.connect(to: address, loop: loop)
        defer { stream.close() }
        var messages = DNSStream(stream)
        let query = DNSMessage(id: 8, query: DNSQuestion(try DomainName(name), type))
        try await messages.send(query.encoded())
        return try DNSMessage(decoding: try #require(try await messages.next()))
    }
}
