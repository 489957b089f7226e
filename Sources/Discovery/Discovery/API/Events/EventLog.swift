import HTTP
import Platform
import Store
import Synchronization

/// The latest events that users fired, for those who wait for one. It follows the state.
final class EventLog: StateObserver {
    enum Limits {
        /// Most clients that wait at a time (503).
        static let waiters = 4_096
    }

    private typealias Waiter = BlockingWaiter<Void>

    private struct State {
        var events: [UserEvent] = []
        var waiters: [ObjectIdentifier: Waiter] = [:]
    }

    /// Not held: it holds this, and whoever uses this holds it.
    private unowned let store: Store
    private let loop: EventLoop
    private let state: Mutex<State>

    /// - Parameter loop: keeps the time, and wakes.
    init(_ store: Store, loop: EventLoop) {
        (self.store, self.loop) = (store, loop)
        state = Mutex(State(events: store.snapshot.part(EventState.self).events))
        store.observe(self)
    }

    /// How many wait.
    var waiting: Int { state.withLock { $0.waiters.count } }

    func applied(_ writes: [RowWrite], _ changes: [Change], revision: UInt64) {
        guard writes.first?.part == EventState.name else { return }
        let news = writes.compactMap { write in write.row.flatMap { try? UserEvent(row: $0) } }
        change { $0 += news }
    }

    func replaced() {
        let events = store.snapshot.part(EventState.self).events
        change { $0 = events }
    }

    /// Wakes all who wait for events.
    private func change(_ body: (inout [UserEvent]) -> Void) {
        let waiters = state.withLock { state in
            body(&state.events)
            if state.events.count > EventState.Limits.events {
                state.events.removeFirst(state.events.count - EventState.Limits.events)
            }
            defer { state.waiters = [:] }
            return Array(state.waiters.values)
        }
        if !waiters.isEmpty { loop.submit { for waiter in waiters { waiter.finish(.changed(())) } } }
    }

    /// Ends all waiting: this member stops.
    func stop() {
        let waiters = state.withLock { state in
            defer { state.waiters = [:] }
            return Array(state.waiters.values)
        }
        for waiter in waiters { waiter.finish(.cancelled) }
    }

    /// In the order in which they were fired; all where no name is given.
    func events(named name: String?) -> [UserEvent] {
        state.withLock { $0.events }.filter { name?.hasSameBytes(as: $0.name) ?? true }
    }

    /// The same once the last one's index is another than `index`, or after `wait`.
    ///
    /// - Throws: `HTTPError` 503 where too many wait already; `CancellationError`.
    nonisolated(nonsending) func events(
        named name: String?, otherThan index: UInt64, within wait: Duration
    ) async throws -> [UserEvent] {
        let deadline = loop.time.nanoseconds &+ wait.nanoseconds
        while true {
            let waiter = Waiter(index: index)
            try state.withLock { state throws(HTTPError) in
                guard state.waiters.count < Limits.waiters else {
                    throw HTTPError(.serviceUnavailable, "too many clients wait for events. Try again later")
                }
                state.waiters[ObjectIdentifier(waiter)] = waiter
            }
            defer { state.withLock { $0.waiters[ObjectIdentifier(waiter)] = nil } }
            // Looked up once the waiter is heard: an event in between is seen here, or wakes it.
            let events = events(named: name)
            let rest = deadline &- loop.time.nanoseconds
            guard events.index == index, rest > 0 else { return events }
            let timer = loop.schedule(after: .nanoseconds(rest)) { waiter.finish(.timedOut) }
            defer { timer.cancel() }
            if case .cancelled = await waiter.outcome() { throw CancellationError() }
        }
    }
}

extension [UserEvent] {
    var index: UInt64 { last?.index ?? 1 }
}
