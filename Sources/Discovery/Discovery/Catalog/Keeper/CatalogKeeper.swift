import HTTP
public import Platform
import Synchronization

/// A node's current catalog, and who waits for changes of it. Reads are from any thread, and wait for nothing.
public final class CatalogKeeper: Sendable {
    enum Limits {
        /// Most clients that wait at a time (503).
        static let waiters = 32_768
        /// How long a reader waits for changes that others have seen already.
        static let patience = Duration.seconds(5)
    }

    private typealias Waiter = BlockingWaiter<Void>

    private struct State {
        /// The catalog as the managers have it.
        var catalog = Catalog()
        var corrections: [CatalogChange] = []
        /// The catalog with the corrections, which clients are answered from.
        var edition = CatalogEdition(Catalog())
        var history = CatalogHistory(after: 0)
        /// By folded topic.
        var waiters: [CatalogTopic: [ObjectIdentifier: Waiter]] = [:]
        var waiting = 0
        /// All changes up to it are in the catalog.
        var reached: UInt64 = 0
        /// Callers that wait for a later revision.
        var arrivals: [ObjectIdentifier: Waiter] = [:]

        /// Takes out those who wait for less than what the topic's index is by now. They count as gone.
        mutating func take(_ topic: CatalogTopic) -> [Waiter] {
            guard let all = waiters[topic] else { return [] }
            let index = edition.catalog.index(of: topic)
            let staying = all.filter { $0.value.index >= index }
            waiters[topic] = staying.isEmpty ? nil : staying
            waiting -= all.count - staying.count
            return staying.isEmpty ? Array(all.values) : all.values.filter { $0.index < index }
        }

        mutating func renewEdition() {
            var shown = catalog
            // A higher index tells blocking queries that the answer is new.
            if !corrections.isEmpty {
                shown.apply(corrections, at: max(catalog.revision, edition.catalog.revision) + 1)
            }
            edition = CatalogEdition(shown)
        }

        mutating func takeArrivals() -> [Waiter] {
            guard !arrivals.isEmpty else { return [] }
            let arrived = arrivals.filter { $0.value.index <= reached }
            for key in arrived.keys { arrivals[key] = nil }
            waiting -= arrived.count
            return Array(arrived.values)
        }

        mutating func takeAll() -> [Waiter] {
            defer { (waiters, arrivals, waiting) = ([:], [:], 0) }
            return waiters.values.flatMap(\.values) + arrivals.values
        }
    }

    private let loop: EventLoop
    private let deadlines: WaitDeadlines<Void>
    private let state = Mutex(State())
    /// Held by who changes the catalog, so that nobody who reads waits for that.
    private let changing = Mutex(())

    /// - Parameter loop: keeps the time, and wakes.
    public init(loop: EventLoop) {
        self.loop = loop
        deadlines = WaitDeadlines(loop: loop)
    }

    /// The catalog as the managers have it.
    public var current: Catalog { state.withLock { $0.catalog } }
    /// The catalog for this node's clients: see `correct`.
    public var shown: Catalog { edition.catalog }
    var isCorrected: Bool { state.withLock { !$0.corrections.isEmpty } }

    var edition: CatalogEdition { state.withLock { $0.edition } }

    /// How many wait.
    var waiting: Int { state.withLock { $0.waiting } }

    // MARK: Changing

    /// Makes the changes, which are all of that revision, and wakes those who wait for one of them.
    ///
    /// - Parameter queries: the prepared queries at that revision; nil if they are as before.
    public func apply(_ changes: [CatalogChange], queries: PreparedQueries? = nil, at revision: UInt64) {
        changing.withLock { _ in change(changes, queries, at: revision) }
    }

    /// Goes on from another catalog. Where it is newer, that wakes only those for whom something changed; an older one is one that was
    /// restored, and wakes everybody.
    public func replace(by catalog: Catalog) {
        changing.withLock { _ in
            let former = current
            guard catalog.revision < former.revision else {
                // The history begins here: what came and went before is not in it.
                if former.revision == 0 { state.withLock { $0.history = CatalogHistory(after: catalog.revision) } }
                return change(former.difference(to: catalog), catalog.queries, at: catalog.revision)
            }
            let woken = state.withLock { state -> [Waiter] in
                state.catalog = catalog
                state.renewEdition()
                state.history = CatalogHistory(after: catalog.revision)
                state.reached = catalog.revision
                return state.takeAll()
            }
            wake(woken)
        }
    }

    private func change(_ changes: [CatalogChange], _ queries: PreparedQueries?, at revision: UInt64) {
        var catalog = current
        let touched = catalog.touched(by: changes, at: revision)
        let hasNewQueries = queries.map { catalog.replace(queries: $0, at: revision) } ?? false
        let topics = hasNewQueries ? touched.topics + [.queries, .all] : touched.topics

        let woken = state.withLock { state -> [Waiter] in
            state.reached = max(state.reached, revision)
            guard hasNewQueries || !touched.changes.isEmpty else { return state.takeArrivals() }
            state.catalog = catalog
            state.renewEdition()
            state.history.append(touched.changes, at: catalog.revision)
            guard !state.waiters.isEmpty else { return state.takeArrivals() }
            return topics.flatMap { state.take($0) } + state.takeArrivals()
        }
        wake(woken)
    }

    /// Sets the changes that only this node's clients see. Other nodes get the catalog without them.
    func correct(by corrections: [CatalogChange]) {
        let woken = state.withLock { state -> [Waiter] in
            guard corrections != state.corrections else { return [] }
            state.corrections = corrections
            state.renewEdition()
            // The index of a topic goes back when its correction ends, so all waiters look again.
            let all = state.waiters.values.flatMap(\.values)
            (state.waiters, state.waiting) = ([:], state.waiting - all.count)
            return all
        }
        wake(woken)
    }

    /// Notes that nothing else happened up to that revision.
    public func advance(to revision: UInt64) {
        let woken = state.withLock { state in
            state.reached = max(state.reached, revision)
            return state.takeArrivals()
        }
        wake(woken)
    }

    private func wake(_ waiters: [Waiter]) {
        guard !waiters.isEmpty else { return }
        loop.submit { for waiter in waiters { waiter.finish(.changed(())) } }
    }

    /// All changes after a revision, in order, for a copy that has what was before; nil if they are no longer kept, or the copy is
    /// not one of this catalog: it takes `Catalog.allChanges`.
    public func changes(after revision: UInt64) -> [(UInt64, [CatalogChange])]? {
        state.withLock { state in
            revision <= max(state.reached, state.catalog.revision)
                ? state.history.changes(after: revision) : nil
        }
    }

    /// Whether all changes up to the revision are in the catalog.
    func hasReached(_ revision: UInt64) -> Bool { state.withLock { $0.reached >= revision } }

    // MARK: Waiting

    /// Returns once the topic's index is beyond `index`, after `wait`, or where another catalog took the place of this one.
    ///
    /// - Throws: `HTTPError` 503 where too many wait already; `CancellationError`.
    public nonisolated(nonsending) func change(
        of topic: CatalogTopic, after index: UInt64, within wait: Duration
    ) async throws {
        _ = try await edition(of: topic, after: index, within: wait)
    }

    /// The same, with the catalog as it is then.
    nonisolated(nonsending) func edition(
        of topic: CatalogTopic, after index: UInt64, within wait: Duration
    ) async throws -> CatalogEdition {
        let topic = topic.folded
        return try await self.wait(Waiter(index: index), within: wait) { state, waiter in
            // In one step, so that no change comes in between.
            guard state.edition.catalog.index(of: topic) <= index else { return false }
            state.waiters[topic, default: [:]][ObjectIdentifier(waiter)] = waiter
            return true
        } leave: { state, waiter in
            guard state.waiters[topic]?.removeValue(forKey: ObjectIdentifier(waiter)) != nil else { return false }
            if state.waiters[topic]?.isEmpty == true { state.waiters[topic] = nil }
            return true
        }
    }

    /// Returns once all changes up to the revision are in the catalog, or after some seconds.
    ///
    /// - Throws: as `change(of:after:within:)`.
    public nonisolated(nonsending) func reach(revision: UInt64) async throws {
        _ = try await wait(Waiter(index: revision), within: Limits.patience) { state, waiter in
            guard state.reached < revision else { return false }
            state.arrivals[ObjectIdentifier(waiter)] = waiter
            return true
        } leave: { state, waiter in
            state.arrivals.removeValue(forKey: ObjectIdentifier(waiter)) != nil
        }
    }

    /// - Parameters:
    ///   - enter: false if there is nothing to wait for.
    ///   - leave: false if the waiter was taken out before, as those are who are woken.
    private nonisolated(nonsending) func wait(
        _ waiter: Waiter, within limit: Duration, enter: (inout State, Waiter) -> Bool,
        leave: (inout State, Waiter) -> Bool
    ) async throws -> CatalogEdition {
        let deadline = loop.time.nanoseconds &+ limit.nanoseconds
        let present = try state.withLock { state throws(HTTPError) -> CatalogEdition? in
            guard enter(&state, waiter) else { return state.edition }
            guard state.waiting < Limits.waiters else {
                _ = leave(&state, waiter)
                throw HTTPError(
                    .serviceUnavailable,
                    "too many blocking queries on this node. Use another node, or a query without 'index'")
            }
            state.waiting += 1
            return nil
        }
        if let present { return present }
        deadlines.end(waiter, after: .nanoseconds(max(0, deadline &- loop.time.nanoseconds)))
        let outcome = await waiter.outcome()
        return try state.withLock { state throws(CancellationError) in
            // Those who are woken were taken out. Thousands come here at once.
            if case .changed = outcome { return state.edition }
            if leave(&state, waiter) { state.waiting -= 1 }
            if case .cancelled = outcome { throw CancellationError() }
            return state.edition
        }
    }
}
