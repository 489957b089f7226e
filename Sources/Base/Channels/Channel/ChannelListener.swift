public import Platform
internal import Synchronization

/// The one port of a node: takes connections from other nodes, for all purposes.
public final class ChannelListener: Sendable {
    /// Where it listens, with the port that the kernel chose where 0 was asked for.
    public var address: SocketAddress { listener.address }
    private let listener: SocketListener
    private let ipv6Listener: SocketListener?

    /// Listens. `onAccept` runs in a task that prefers the loop, for as long as the channel is served; when it returns the
    /// channel is closed.
    ///
    /// - Parameter addsIPv6: whether 0.0.0.0 stands for all IPv6 addresses too, where the host has any.
    public init(
        on address: SocketAddress, addsIPv6: Bool = false, authentication: any ChannelAuthentication, loop: EventLoop,
        handshakeTimeout: Duration = Channel.handshakeTimeout, payloadLimit: Int = Frame.payloadLimit,
        onAccept: @escaping @Sendable (Channel) async -> Void
    ) throws(SystemError) {
        let log = Logger("channel")
        let handshakes = Handshakes(loop: loop) { stream, end in
            let channel: Channel
            do {
                defer { end() }
                channel = try await Channel.accept(
                    stream, authentication: authentication, loop: loop, timeout: handshakeTimeout,
                    payloadLimit: payloadLimit)
                // A manager misses the heartbeats of an agent by itself. Probing thousands of them would only keep it busy.
                try stream.endWhenLost(
                    within: Channel.lossLimit, mayStall: !channel.purpose.isFramed,
                    probingAfter: channel.purpose == .dispatch ? Channel.rareProbes : nil)
            } catch {
                let from = stream.remoteAddress?.description ?? "unknown"
                log.debug("handshake failed", ["from": from, "error": "\(error)"])
                return
            }
            await onAccept(channel)
            channel.close()
        }
        // All nodes come at once after an election. One that finds the kernel's queue full waits a second or more.
        let backlog = HandshakeQueue<SocketStream>.Limits.waiting
        listener = try SocketListener(on: address, loop: loop, backlog: backlog) { handshakes.add($0) }
        guard addsIPv6, case .ipv4(.any, let port) = listener.address else {
            ipv6Listener = nil
            return
        }
        ipv6Listener = try? SocketListener(on: .ipv6(.any, port), loop: loop, backlog: backlog, isIPv6Only: true) {
            handshakes.add($0)
        }
    }

    /// Stops listening; channels that were accepted stay.
    public func close() {
        listener.close()
        ipv6Listener?.close()
    }
}

/// Carries out the handshakes of accepted connections, in the order of a `HandshakeQueue`.
private final class Handshakes: Sendable {
    private let loop: EventLoop
    private let queue = Mutex(HandshakeQueue<SocketStream>(descriptors: Files.descriptorLimit))
    private let serve: @Sendable (SocketStream, _ end: @Sendable () -> Void) async -> Void

    /// - Parameter serve: serves a connection from its handshake on, and calls `end` once when that is over.
    init(
        loop: EventLoop, serve: @escaping @Sendable (SocketStream, _ end: @Sendable () -> Void) async -> Void
    ) {
        self.loop = loop
        self.serve = serve
    }

    func add(_ stream: SocketStream) {
        queue.withLock { $0.add(stream, at: loop.time.monotonic) }
        proceed()
    }

    private func proceed() {
        var hasRoom = true
        while hasRoom {
            hasRoom = false
            let (begun, late) = queue.withLock { $0.take(at: loop.time.monotonic) }
            for stream in late { stream.close() }
            for stream in begun {
                // Who has given up would still cost a whole handshake.
                if stream.isHungUp {
                    stream.close()
                    queue.withLock { $0.end(wasSlow: false) }
                    hasRoom = true
                } else {
                    begin(stream)
                }
            }
        }
    }

    private func begin(_ stream: SocketStream) {
        /// Whether the handshake does not count as work any more.
        let isSettled = Settled()
        let timer = loop.schedule(after: HandshakeQueue<SocketStream>.Limits.work) { [self] in
            guard isSettled.set() else { return }
            queue.withLock { $0.noteSlow() }
            proceed()
        }
        // Not structured: a connection lives for as long as it is served, and closing the listener leaves it alone.
        Task(executorPreference: loop) { [self] in
            await serve(stream) { [self] in
                timer.cancel()
                let wasSlow = !isSettled.set()
                queue.withLock { $0.end(wasSlow: wasSlow) }
                proceed()
            }
        }
    }

    private final class Settled: Sendable {
        private let isSet = Atomic(false)

        /// Whether this call was the first.
        func set() -> Bool { !isSet.exchange(true, ordering: .relaxed) }
    }
}
