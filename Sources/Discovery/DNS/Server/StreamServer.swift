import Platform

/// Answers queries over TCP, on an event loop.
actor StreamServer {
    enum Limit {
        /// Open streams; more are closed at once.
        static let streams = 1_024
        /// How long a stream may be silent (RFC 7766, 6.2.3).
        static let idle = Duration.seconds(10)
    }

    nonisolated let loop: EventLoop
    nonisolated var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }

    private let resolver: UpstreamResolver?
    private let counters: NameServerCounters
    private var responder: DirectoryResponder
    private var streams = 0

    init(
        zone: DirectoryZone, udpLimit: UInt16, resolver: UpstreamResolver?, counters: NameServerCounters,
        loop: EventLoop
    ) {
        self.resolver = resolver
        self.counters = counters
        self.loop = loop
        responder = DirectoryResponder(zone, udpLimit: udpLimit, seed: .random(in: 0 ... .max))
    }

    /// Takes a connection over; for the loop's thread.
    nonisolated func accept(_ stream: SocketStream) {
        assumeIsolated { $0.serve(stream) }
    }

    private func serve(_ stream: SocketStream) {
        guard streams < Limit.streams else {
            counters.overloaded.increment()
            return stream.close()
        }
        streams += 1
        // Bounded by the limit on streams, and by the time that a stream may be silent.
        Task {
            // A stream that fails ends; its client connects again.
            try? await self.answerAll(of: stream)
            stream.close()
            self.streams -= 1
        }
    }

    private func answerAll(of stream: SocketStream) async throws {
        let resolver = resolver?.serves(stream.remoteAddress?.host) == true ? resolver : nil
        var messages = DNSStream(stream)
        while true {
            var timer = closing(stream)
            defer { timer.cancel() }
            guard let query = try await messages.next() else { return }
            let (outcome, reply) = respond(
                to: query, mayForward: resolver != nil, from: stream.remoteAddress?.host)
            switch outcome {
            case .ignore: return
            case .reply: try await messages.send(reply)
            case .forward:
                guard let resolver else { return }
                if let known = resolver.cachedAnswer(to: query, over: .tcp) {
                    try await messages.send(known)
                } else {
                    // Upstream servers have a limit of their own, which is longer.
                    timer.cancel()
                    let answer = await resolver.answer(query, over: .tcp)
                    timer = closing(stream)
                    try await messages.send(answer)
                }
            case .alias(_, let target):
                guard let resolver else { return }
                let partial = UpstreamResolver.Partial(reply: reply, target: target)
                timer.cancel()
                let answer = await resolver.answer(query, over: .tcp, completing: partial)
                timer = closing(stream)
                try await messages.send(answer)
            }
        }
    }

    /// Closes the stream once it has been silent for too long.
    private func closing(_ stream: SocketStream) -> EventLoop.Timer {
        loop.schedule(after: Limit.idle) { stream.close() }
    }

    private func respond(
        to query: [UInt8], mayForward: Bool, from client: HostAddress?
    ) -> (DirectoryResponder.Outcome, [UInt8]) {
        responder.refresh()
        defer { counters.add(responder.takeCounts()) }
        return responder.respond(to: query, over: .tcp, mayForward: mayForward, from: client)
    }
}
