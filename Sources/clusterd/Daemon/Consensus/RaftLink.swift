import Channels
import Glibc
import Platform
import Raft
import Synchronization

/// The way to one other member: a channel that is opened when there is something to say, and dropped on the first error.
///
/// A message goes out on the thread that has it, where nothing stands before it: so Raft's own thread hands it to the kernel.
/// What finds no channel, or one that is busy, waits in a queue for the loop.
final class RaftLink: Sendable {
    enum Limits {
        /// Messages that wait.
        static let queue = 1024
        /// Their bytes; a single message may be longer.
        static let queueBytes = 16 << 20
        static let retry: Duration = .milliseconds(100)
        /// A member that takes channels and closes them is looked at so seldom.
        static let lookInterval: Duration = .seconds(1)
        /// Pauses after looks at a member that closed a channel.
        static let looks: [Duration] = [.milliseconds(5), .milliseconds(20), .milliseconds(50)]
    }

    private struct State {
        var channel: Channel?
        /// Messages in the queue, and those that the loop has taken and not sent yet.
        var messages = 0
        var bytes = 0
        var isClosed = false
        /// When a member that had closed a channel was last looked at.
        var lastLook: Duration?
        /// Where it was reached last, if that was elsewhere than at `address`.
        var refuge: String?
    }

    /// As the configuration has it.
    let address: String
    /// Where the member may be if it is not there.
    private let others: @Sendable () -> [String]
    private let member: NodeID
    private let links: ClusterLinks
    private let onRefusal: @Sendable () -> Void
    private let onRemoval: @Sendable (String) -> Void
    private let queue: AsyncStream<[UInt8]>.Continuation
    private let state = Mutex(State())
    private let log = Logger("raft-links")

    /// A link that works until `close`. `onRefusal` is told that a channel ended and that nobody listens any more, and
    /// `onRemoval` an address whose manager takes this one for removed from the cluster.
    static func open(
        _ links: ClusterLinks, to member: NodeID, at address: String, or others: @escaping @Sendable () -> [String],
        onRefusal: @escaping @Sendable () -> Void, onRemoval: @escaping @Sendable (String) -> Void = { _ in }
    ) -> RaftLink {
        let (stream, queue) = AsyncStream.makeStream(of: [UInt8].self, bufferingPolicy: .bufferingOldest(Limits.queue))
        let link = RaftLink(links, to: member, at: address, or: others, queue, onRefusal, onRemoval)
        // Lives until `close` ends its queue.
        Task(executorPreference: links.loop) { await link.work(off: stream) }
        return link
    }

    private init(
        _ links: ClusterLinks, to member: NodeID, at address: String, or others: @escaping @Sendable () -> [String],
        _ queue: AsyncStream<[UInt8]>.Continuation, _ onRefusal: @escaping @Sendable () -> Void,
        _ onRemoval: @escaping @Sendable (String) -> Void
    ) {
        self.others = others
        self.onRefusal = onRefusal
        self.onRemoval = onRemoval
        self.links = links
        self.member = member
        self.address = address
        self.queue = queue
    }

    /// Sends, keeps for the loop to send, or loses the message; does not wait.
    func send(_ bytes: [UInt8]) {
        let channel = state.withLock { $0.messages == 0 ? $0.channel : nil }
        if let channel, channel.trySend(bytes: bytes) { return }
        enqueue(bytes)
    }

    /// - Parameter bytes: none to open the channel only.
    private func enqueue(_ bytes: [UInt8]) {
        let hasRoom = state.withLock { state in
            guard state.messages == 0 || state.bytes + bytes.count <= Limits.queueBytes else { return false }
            state.messages += 1
            state.bytes += bytes.count
            return true
        }
        guard hasRoom else { return }
        if case .enqueued = queue.yield(bytes) { return }
        done(bytes)
    }

    var isOpen: Bool { state.withLock { $0.channel != nil } }

    /// The shortest round trip of the last minutes; nil without a channel.
    var roundTrip: Duration? { state.withLock { $0.channel }?.roundTrip }

    /// Opens the channel if the link is idle and has none.
    func prepare() {
        if state.withLock({ $0.messages == 0 && $0.channel == nil }) { enqueue([]) }
    }

    /// Replaces an open channel by one with the node's present certificate. Messages take the former channel until the new one is
    /// open, and also if it cannot be opened.
    func reconnect() async {
        guard isOpen, let next = try? await connect(to: state.withLock { $0.refuge } ?? address) else { return }
        let unused = state.withLock { $0.isClosed ? next : exchange(&$0.channel, with: next) }
        unused?.close()
        watch(next)
    }

    /// Ends the link. What waits is lost.
    func close() {
        queue.finish()
        let channel = state.withLock { state in
            state.isClosed = true
            return state.channel
        }
        drop(channel)
    }

    private func work(off stream: AsyncStream<[UInt8]>) async {
        for await bytes in stream {
            defer { done(bytes) }
            if state.withLock({ $0.isClosed }) { continue }
            // What fails on a channel that was open before fails for its age: it goes out on a new one at once.
            let attempts = state.withLock { $0.channel == nil } ? 1 : 2
            for attempt in 1...attempts {
                var used: Channel?
                do {
                    used = try await channel()
                    if !bytes.isEmpty { try await used?.send(bytes: bytes) }
                    break
                } catch {
                    drop(used)
                    guard attempt == attempts else { continue }
                    log.debug("member not reached", ["member": member, "address": address, "error": "\(error)"])
                    try? await links.loop.sleep(for: Limits.retry)
                }
            }
        }
        drop(state.withLock { $0.channel })
    }

    private func done(_ bytes: [UInt8]) {
        state.withLock { state in
            state.messages -= 1
            state.bytes -= bytes.count
        }
    }

    /// The channel that is open, or one that is opened now.
    private func channel() async throws -> Channel {
        if let open = state.withLock({ $0.channel }) { return open }
        let channel = try await connect()
        let kept = state.withLock { state in
            // A link that was closed meanwhile keeps none: nobody would close it.
            if state.channel == nil, !state.isClosed { state.channel = channel }
            return state.channel
        }
        guard kept === channel else {
            channel.close()
            guard let kept else { throw CancellationError() }
            return kept
        }
        watch(channel)
        return channel
    }

    /// Drops the channel when either side closes it. Otherwise the next message would be lost on it, and between followers that
    /// may be a request for a vote.
    private func watch(_ channel: Channel) {
        // The other member sends nothing on this channel, so the read and the task end with it.
        Task(executorPreference: links.loop) {
            _ = try? await channel.receiveBytes()
            self.drop(channel)
            await self.checkWhetherPeerListens()
        }
    }

    /// Tries the address of the configuration, then those where the member was found: it may have moved, and the cluster may
    /// need it to change its configuration.
    private func connect() async throws -> Channel {
        if let refuge = state.withLock({ $0.refuge }), let channel = try? await connect(to: refuge) { return channel }
        do {
            let channel = try await connect(to: address)
            state.withLock { $0.refuge = nil }
            return channel
        } catch {
            for other in others() where other != address {
                guard let channel = try? await connect(to: other) else { continue }
                log.info("found a member at another address", ["member": member, "at": other, "not": address])
                state.withLock { $0.refuge = other }
                return channel
            }
            throw error
        }
    }

    private func connect(to address: String) async throws -> Channel {
        let channel: Channel
        do { channel = try await links.open(.raft, to: address) } catch ChannelError.refused(ManagerRole.removed) {
            onRemoval(address)
            throw ChannelError.refused(ManagerRole.removed)
        }
        guard NodeID(of: channel.peer) == member else {
            throw ChannelError.wrongPeer(expected: "member \(member)", found: "\(channel.peer)")
        }
        return channel
    }

    /// The other end has closed: whether its process has ended, or another one listens there already. A process that is ending
    /// may close its channels before its port, which then takes a connection that nobody answers.
    private func checkWhetherPeerListens() async {
        let now = links.loop.time.monotonic
        let isDue = state.withLock { state in
            if let last = state.lastLook, now - last < Limits.lookInterval { return false }
            state.lastLook = now
            return true
        }
        guard isDue else { return }
        for pause in Limits.looks {
            if state.withLock({ $0.isClosed }) { return }
            do {
                _ = try await channel()
                return
            } catch let error as SystemError where error.errno == ECONNREFUSED {
                return onRefusal()
            } catch {
                log.debug("a member's channel ended", ["member": member, "address": address, "error": "\(error)"])
            }
            try? await links.loop.sleep(for: pause)
        }
    }

    private func drop(_ channel: Channel?) {
        guard let channel else { return }
        state.withLock { state in
            if state.channel === channel { state.channel = nil }
        }
        channel.close()
    }
}
