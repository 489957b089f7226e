import Glibc
import Platform
import Synchronization

@testable import DNS

/// A name server that says 192.0.2.1 to everything but `broken.example`, over UDP and TCP on one port of the loopback.
final class FakeUpstream: Sendable {
    let address: SocketAddress
    private let udp: Descriptor
    private let listener: SocketListener
    private let watch = Mutex<EventLoop.Watch?>(nil)
    private let names = Mutex<[String]>([])

    var asked: [String] { names.withLock { $0 } }

    private let loop: EventLoop
    private let delay: Duration?
    private let isSlow: Bool
    /// The last answer of one that is slow.
    private let held = Mutex<(reply: [UInt8], receiver: sockaddr_in)?>(nil)
    private let edit: @Sendable (inout DNSMessage) -> Void

    /// - Parameters:
    ///   - delay: before it answers a datagram.
    ///   - isSlow: it answers a datagram when the next one comes.
    ///   - edit: changes each answer.
    init(
        loop: EventLoop, host: IPv4Address = .loopback, port: UInt16 = 0, delay: Duration? = nil, isSlow: Bool = false,
        edit: @escaping @Sendable (inout DNSMessage) -> Void = { _ in }
    ) throws {
        self.loop = loop
        self.edit = edit
        self.delay = delay
        self.isSlow = isSlow
        let answers = Mailbox()
        func listen() throws -> SocketListener {
            try SocketListener(on: .ipv4(host, port), loop: loop) { stream in
                Task(executorPreference: loop) {
                    var messages = DNSStream(stream)
                    while let query = try? await messages.next(), let answer = answers.owner?.answer(query) {
                        try? await messages.send(answer)
                    }
                    stream.close()
                }
            }
        }
        // The port that the kernel chooses for streams may be somebody's for datagrams.
        var (streams, datagrams) = (try listen(), Int32(-1))
        for _ in 0..<16 {
            datagrams = try FakeUpstream.socket(at: streams.address)
            if datagrams >= 0 || port != 0 { break }
            streams = try listen()
        }
        listener = streams
        address = streams.address
        udp = Descriptor(owning: try checked(datagrams, "bind", "\(streams.address)"))
        answers.set(self)
        let watching = try loop.watch(udp.rawValue, for: .readable) { [weak self] _ in self?.receive() }
        watch.withLock { $0 = watching }
    }

    /// -1 where the port is in use.
    private static func socket(at address: SocketAddress) throws -> Int32 {
        let type = Int32(SOCK_DGRAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue) | Int32(SOCK_NONBLOCK.rawValue)
        let socket = Descriptor(owning: try checked(Glibc.socket(AF_INET, type, 0), "socket"))
        guard try address.withSockaddr({ bind(socket.rawValue, $0, $1) }) == 0 else { return -1 }
        return socket.release()
    }

    func close() {
        watch.withLock { $0?.cancel() }
        listener.close()
    }

    private func answer(_ bytes: [UInt8]) -> [UInt8]? {
        guard let query = try? DNSMessage(decoding: bytes), let question = query.questions.first else { return nil }
        names.withLock { $0.append(question.name.description) }
        if question.name.description == "broken.example" {
            return DNSMessage(answering: query, .serverFailure).encoded()
        }
        var reply = DNSMessage(answering: query)
        reply.answers = [ResourceRecord(question.name, timeToLive: 60, .a(IPv4Address(192, 0, 2, 1)))]
        edit(&reply)
        return reply.encoded()
    }

    private func receive() {
        var sender = sockaddr_in()
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        var bytes = [UInt8](repeating: 0, count: 4_096)
        let count = withUnsafeMutablePointer(to: &sender) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                recvfrom(udp.rawValue, &bytes, bytes.count, 0, $0, &length)
            }
        }
        guard count > 0, let reply = answer(Array(bytes[..<count])) else { return }
        let receiver = sender
        if isSlow {
            let former = held.withLock { held in
                defer { held = (reply, receiver) }
                return held
            }
            if let former { send(former.reply, to: former.receiver) }
        } else if let delay {
            loop.schedule(after: delay) { [self] in send(reply, to: receiver) }
        } else {
            send(reply, to: receiver)
        }
    }

    private func send(_ reply: [UInt8], to sender: sockaddr_in) {
        let length = socklen_t(MemoryLayout<sockaddr_in>.size)
        withUnsafePointer(to: sender) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                _ = sendto(udp.rawValue, reply, reply.count, 0, $0, length)
            }
        }
    }

    /// Lets a closure that is made before the object find it.
    private final class Mailbox: Sendable {
        private struct Box: Sendable { weak var owner: FakeUpstream? }
        private let box = Mutex(Box())

        var owner: FakeUpstream? { box.withLock { $0.owner } }

        func set(_ owner: FakeUpstream) {
            box.withLock { $0.owner = owner }
        }
    }
}
