import Glibc
import Platform

/// Asks the upstream servers.
struct UpstreamForwarder: Sendable {
    /// Datagrams on a query's socket that may turn out not to be its answer.
    private static let maximumStrays = 32

    let loop: EventLoop
    let upstreams: UpstreamServers
    /// Where they are asked from; nil is the namespace of this process.
    var namespace: String?
    /// What is known of them there.
    var silent: SilentServers?

    private enum Event: Sendable {
        /// An attempt has ended, with what it has for want of an answer.
        case ended(ForwardedQuery.Verdict, fallback: [UInt8]?)
        /// So many attempts were made when the wait for an answer began.
        case isLate(attempts: Int, SocketAddress)
    }

    /// The answer for the client: the first of an upstream server, or a SERVFAIL.
    ///
    /// A server that does not answer is not given up: the next is asked as well, and whoever answers first counts, for as long as
    /// the host itself would wait.
    nonisolated(nonsending) func answer(
        _ query: DNSMessage, bytes: [UInt8], over transport: QueryResponder.Transport
    ) async -> [UInt8] {
        let (loop, patience) = (loop, upstreams.patience)
        let servers = upstreams.list
        var forwarded = ForwardedQuery(
            query, bytes: bytes, servers: servers.count, attemptsPerServer: patience.attempts,
            first: patience.rotates ? Int.random(in: 0..<max(1, servers.count)) : 0)
        let deadline = loop.time.nanoseconds + patience.total(servers: servers.count).wholeNanoseconds
        let answer = await withTaskGroup(of: Event.self) { group -> [UInt8]? in
            defer { group.cancelAll() }
            var (attempts, open) = (0, 0)
            var isDue = true
            while true {
                if isDue, let index = forwarded.nextServer() {
                    attempts += 1
                    open += 1
                    let (attempt, count, server) = (forwarded, attempts, servers[index])
                    let usual = min(ForwardedQuery.patience, patience.timeout)
                    let wait =
                        silent?.patience(with: server.address, usual, at: loop.time.nanoseconds) ?? usual
                    group.addTask { await ask(server, attempt, over: transport, until: deadline) }
                    group.addTask {
                        try? await loop.sleep(for: wait)
                        return .isLate(attempts: count, server.address)
                    }
                }
                isDue = false
                guard open > 0, let event = await group.next() else { return nil }
                switch event {
                case .ended(.accept(let answer), _): return answer
                case .ended(_, let fallback):
                    forwarded.keep(fallback)
                    open -= 1
                    isDue = true
                case .isLate(let count, let server):
                    isDue = count == attempts
                    if isDue { silent?.missed(server, at: loop.time.nanoseconds) }
                }
            }
        }
        return answer ?? forwarded.fallback ?? QueryResponder.failure(of: query, .serverFailure, over: transport)
    }

    private nonisolated(nonsending) func ask(
        _ server: UpstreamServers.Server, _ attempt: ForwardedQuery, over transport: QueryResponder.Transport,
        until deadline: Int64
    ) async -> Event {
        var attempt = attempt
        do {
            let verdict =
                switch transport {
                case .udp: try await askOverUDP(server, &attempt, until: deadline)
                case .tcp: try await askOverTCP(server, &attempt, until: deadline)
                }
            return .ended(verdict, fallback: attempt.fallback)
        } catch {
            // Refused, unreachable or silent: the next server may do.
            return .ended(.next, fallback: nil)
        }
    }

    private nonisolated(nonsending) func connect(
        _ server: UpstreamServers.Server, _ type: __socket_type
    ) async throws -> Int32 {
        guard let namespace else { return try server.connect(type) }
        return try await NetworkNamespace.open(namespace).perform { try server.connect(type) }
    }

    /// Each attempt has a socket of its own, connected, so that the kernel drops what others send, with a port and an id that
    /// cannot be guessed (RFC 5452).
    private nonisolated(nonsending) func askOverUDP(
        _ server: UpstreamServers.Server, _ attempt: inout ForwardedQuery, until deadline: Int64
    ) async throws -> ForwardedQuery.Verdict {
        let socket = Descriptor(owning: try await connect(server, SOCK_DGRAM))
        let id = UInt16.random(in: 0...UInt16.max)
        let request = attempt.request(id: id)
        try checked(send(socket.rawValue, request, request.count, Int32(MSG_NOSIGNAL)), "send", "\(server.address)")
        for _ in 0..<UpstreamForwarder.maximumStrays {
            let left = deadline - loop.time.nanoseconds
            guard left > 0, try await loop.wait(socket.rawValue, for: .readable, timeout: .nanoseconds(left)) else {
                return .next
            }
            var received = 0
            let answer = [UInt8](unsafeUninitializedCapacity: DNSMessage.maximumLength) { buffer, count in
                received = recv(socket.rawValue, buffer.baseAddress, buffer.count, 0)
                count = max(0, received)
            }
            try checked(received, "recv", "\(server.address)")
            let verdict = attempt.judge(answer, id: id)
            guard verdict != .ignore else { continue }
            silent?.answered(server.address)
            return verdict
        }
        return .next
    }

    private nonisolated(nonsending) func askOverTCP(
        _ server: UpstreamServers.Server, _ attempt: inout ForwardedQuery, until deadline: Int64
    ) async throws -> ForwardedQuery.Verdict {
        let socket = Descriptor(owning: try await connect(server, SOCK_STREAM))
        let left = deadline - loop.time.nanoseconds
        guard left > 0, try await loop.wait(socket.rawValue, for: .writable, timeout: .nanoseconds(left)) else {
            return .next
        }
        // A connection that was refused fails with the first write.
        let stream = try SocketStream(adopting: socket, loop: loop)
        let timer = loop.schedule(after: .nanoseconds(max(0, deadline - loop.time.nanoseconds))) {
            stream.close()
        }
        defer {
            timer.cancel()
            stream.close()
        }
        let id = UInt16.random(in: 0...UInt16.max)
        var messages = DNSStream(stream)
        try await messages.send(attempt.request(id: id))
        for _ in 0..<UpstreamForwarder.maximumStrays {
            guard let answer = try await messages.next() else { return .next }
            let verdict = attempt.judge(answer, id: id)
            guard verdict != .ignore else { continue }
            silent?.answered(server.address)
            return verdict
        }
        return .next
    }
}

extension Duration {
    /// Nanoseconds, for durations of a few seconds.
    fileprivate var wholeNanoseconds: Int64 {
        let (seconds, attoseconds) = components
        return seconds * 1_000_000_000 + attoseconds / 1_000_000_000
    }
}
