import HTTP
package import Model
import Platform
import Store
import Synchronization

/// Has nodes get images from each other: holds the requests of those that wait for a source.
package final class ImageBroker: Sendable {
    enum Limits {
        /// Blobs that one node sends at a time (`ImageSpreadTests`).
        static let uploads = 2
        /// Requests that wait for a source.
        static let waiting = 20_000
        /// How long a node counts as busy with a blob, if nobody says that it has ended.
        static let transfer: Duration = .seconds(600)
    }

    /// A blob on its way to a node, which gets each blob once at a time.
    private struct Delivery: Hashable {
        var blob: String
        var nodeID: String
    }

    private struct Waiter {
        let delivery: Delivery
        let continuation: CheckedContinuation<String?, any Error>
    }

    private struct State {
        var exchange = ImageExchange(uploadLimit: Limits.uploads)
        var waiters: [UInt64: Waiter] = [:]
        /// The request that each belongs to, and what ends it after a while.
        var deliveries: [Delivery: (id: UInt64, timer: Task<Void, Never>?)] = [:]
        var lastID: UInt64 = 0
        var heard: Set<String> = []
        var awaited = AwaitedImageReports()
        var isClosed = false
    }

    /// Woken when nodes have said which images they have.
    let changes = Signal()
    private let clock: any TimeSource
    private let state = Mutex(State())

    init(clock: any TimeSource = SystemTime()) { self.clock = clock }

    func apply(_ report: ImageReport, from nodeID: String) {
        // The images come first, because a lookup on another thread goes on as soon as the node is settled.
        change { $0.apply(report, from: nodeID) }
        state.withLock { state in
            state.heard.insert(nodeID)
            state.awaited.settle(nodeID)
        }
        changes.wake()
    }

    /// Stops waiting for the images of a node that does not share them.
    func expectNoReport(from nodeID: String) { state.withLock { $0.awaited.settle(nodeID) } }

    /// The IDs of the nodes that are not down and have yet to report their images.
    func awaitedNodes(in snapshot: Snapshot) -> [String] { state.withLock { $0.awaited.nodeIDs(in: snapshot) } }

    /// Prefers sources in the site of the node that asks.
    func follow(_ map: SiteMap) {
        state.withLock { $0.exchange.sites = map.members.reduce(into: [:]) { $0[$1.nodeID] = $1.site } }
    }

    /// See `ImageExchange.keep`.
    package func keep(_ image: HeldImage, on nodeID: String) { change { $0.keep(image, on: nodeID) } }

    /// The node's agent went away. If the node is still there, it asks again.
    func forget(_ nodeID: String) {
        let (deliveries, waiters) = state.withLock { state in
            state.heard.remove(nodeID)
            state.awaited.forget(nodeID)
            let waiters = state.waiters.filter { $0.value.delivery.nodeID == nodeID }
            for id in waiters.keys { state.waiters[id] = nil }
            return (state.deliveries.filter { $0.key.nodeID == nodeID }, waiters)
        }
        for waiter in waiters.values {
            waiter.continuation.resume(
                throwing: HTTPError(.serviceUnavailable, "the node has lost its connection to the leader. Try again"))
        }
        for (delivery, known) in deliveries { end(delivery, known.id, isComplete: false) }
        change { exchange in waiters.keys.flatMap { exchange.end($0, isComplete: false) } + exchange.forget(nodeID) }
        changes.wake()
    }

    /// The term is over: whoever waits asks the next leader.
    func close() {
        let (waiters, deliveries) = state.withLock { state in
            defer { state = State(isClosed: true) }
            return (state.waiters, state.deliveries)
        }
        for delivery in deliveries.values { delivery.timer?.cancel() }
        for waiter in waiters.values { waiter.continuation.resume(returning: nil) }
    }

    /// How many requests wait for a source.
    var waiting: Int { state.withLock { $0.waiters.count } }

    /// Whether a node has said which images it has.
    func hasHeard(of nodeID: String) -> Bool { state.withLock { $0.heard.contains(nodeID) } }

    /// The present images of the nodes.
    package var directory: ImageDirectory { state.withLock { $0.exchange.directory } }

    /// Waits for a node that can send a blob; nil if none has it. After it, say `end`. Whoever asks for a blob again has not got it.
    package func source(
        of blob: String, in image: String, for nodeID: String, avoiding: Set<String>
    ) async throws -> String? {
        let delivery = Delivery(blob: blob, nodeID: nodeID)
        end(delivery, isComplete: false)
        let id = try state.withLock { state throws(HTTPError) in
            guard !state.isClosed else { throw HTTPError(.serviceUnavailable, "this manager is no longer the leader") }
            guard state.waiters.count < Limits.waiting else {
                throw HTTPError(.serviceUnavailable, "too many nodes wait for images. Try again")
            }
            state.lastID += 1
            return state.lastID
        }
        let source: String?
        do {
            source = try await withTaskCancellationHandler {
                try await withCheckedThrowingContinuation { (continuation: CheckedContinuation<String?, any Error>) in
                    changeWaiters { exchange, waiters in
                        waiters[id] = Waiter(delivery: delivery, continuation: continuation)
                        return exchange.ask(
                            .init(id: id, nodeID: nodeID, image: image, blob: blob, avoiding: avoiding))
                    }
                    if Task.isCancelled { giveUp(id) }
                }
            } onCancel: {
                giveUp(id)
            }
            try Task.checkCancellation()
        } catch {
            end(delivery, id, isComplete: false)
            change { $0.end(id, isComplete: false) }
            throw error
        }
        if source != nil { limit(delivery, id) }
        return source
    }

    /// Ends the delivery after a while, if nobody says that it has ended.
    private func limit(_ delivery: Delivery, _ id: UInt64) {
        // Cancelled with the delivery's end.
        let timer = Task { [weak self, clock] in
            try? await clock.pause(for: Limits.transfer)
            if !Task.isCancelled { self?.end(delivery, id, isComplete: false) }
        }
        let isOver = state.withLock { state in
            guard state.deliveries[delivery]?.id == id else { return true }
            state.deliveries[delivery]?.timer = timer
            return false
        }
        if isOver { timer.cancel() }
    }

    /// A node has a blob now, or does not get it any more.
    package func end(_ blob: String, to nodeID: String, isComplete: Bool) {
        end(Delivery(blob: blob, nodeID: nodeID), isComplete: isComplete)
    }

    /// - Parameter id: the request that it has to belong to; nil for any.
    private func end(_ delivery: Delivery, _ id: UInt64? = nil, isComplete: Bool) {
        let ended = state.withLock { state -> (id: UInt64, timer: Task<Void, Never>?)? in
            guard let known = state.deliveries[delivery], id == nil || id == known.id else { return nil }
            state.deliveries[delivery] = nil
            return known
        }
        guard let ended else { return }
        ended.timer?.cancel()
        change { $0.end(ended.id, isComplete: isComplete) }
    }

    private func giveUp(_ id: UInt64) {
        let waiter = state.withLock { $0.waiters.removeValue(forKey: id) }
        waiter?.continuation.resume(throwing: CancellationError())
    }

    private func change(_ body: (inout ImageExchange) -> [ImageExchange.Answer]) {
        changeWaiters { exchange, _ in body(&exchange) }
    }

    private func changeWaiters(
        _ body: (inout ImageExchange, inout [UInt64: Waiter]) -> [ImageExchange.Answer]
    ) {
        let (answered, replaced) = state.withLock { state in
            var answered: [(Waiter, source: String?)] = []
            var replaced: [(id: UInt64, timer: Task<Void, Never>?)] = []
            for answer in body(&state.exchange, &state.waiters) {
                guard let waiter = state.waiters.removeValue(forKey: answer.id) else { continue }
                answered.append((waiter, answer.source))
                // Noted before anybody else can say that it has ended.
                if answer.source != nil,
                    let former = state.deliveries.updateValue((answer.id, nil), forKey: waiter.delivery)
                {
                    replaced.append(former)
                }
            }
            return (answered, replaced)
        }
        for (waiter, source) in answered { waiter.continuation.resume(returning: source) }
        for former in replaced {
            former.timer?.cancel()
            change { $0.end(former.id, isComplete: false) }
        }
    }
}
