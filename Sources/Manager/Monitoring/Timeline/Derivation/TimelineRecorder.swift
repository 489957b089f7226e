import Model
import Platform
import Store
import Synchronization

/// Derives records while the store applies changes, and holds them until the `Timeline` takes them.
///
/// It is no `ChangeFeed`, because a feed that a large service overflows would drop the releases too.
final class TimelineRecorder: StateObserver {
    /// The limit of waiting records of one kind, counted apart for repetitive ones. Further ones are dropped.
    static let waitingLimit = 5_000

    private struct Queue: Hashable {
        let kind: String
        let isRepetitive: Bool?
    }

    private struct State {
        var derivation: TimelineDerivation
        var waiting: [TimelineRecord] = []
        var counts: [Queue: Int] = [:]
        var leaderSignal: Signal?
        var hasLeaderNews = false
    }

    private let state: Mutex<State>
    private let snapshot: @Sendable () -> Snapshot?
    private let clock: any TimeSource
    private let signal: Signal

    /// Begins to observe the store, which must not apply changes during this call.
    ///
    /// - Parameter signal: woken when records wait.
    init(observing store: Store, clock: any TimeSource, waking signal: Signal) {
        state = Mutex(State(derivation: TimelineDerivation(store.snapshot)))
        // The store keeps its observers.
        snapshot = { [weak store] in store?.snapshot }
        self.clock = clock
        self.signal = signal
        store.observe(self)
    }

    /// Sets whether this manager leads.
    ///
    /// - Parameter signal: woken after a record that the other managers do not derive. Nil on a follower.
    func lead(waking signal: Signal?) { state.withLock { $0.leaderSignal = signal } }

    /// Whether there has been such a record since the last call.
    func takeLeaderNews() -> Bool {
        state.withLock { state in
            defer { state.hasLeaderNews = false }
            return state.hasLeaderNews
        }
    }

    /// Takes the waiting records.
    func take() -> [TimelineRecord] {
        let waiting = state.withLock { state in
            defer {
                state.waiting = []
                state.counts = [:]
            }
            return state.waiting
        }
        return waiting.map { $0.finished() }
    }

    func applied(_ writes: [RowWrite], _ changes: [Change], revision: UInt64) {
        guard !changes.isEmpty else { return }
        let removesService = changes.contains { $0.new == nil && $0.table == Service.table }
        let now = removesService ? clock.wall : nil
        let (hasNews, leaderSignal) = state.withLock { state in
            let (count, leaderTime) = (state.waiting.count, state.leaderSignal == nil ? nil : now)
            if leaderTime != nil { state.hasLeaderNews = true }
            for change in changes {
                for record in state.derivation.records(of: change, revision: revision, leaderTime: leaderTime) {
                    let queue = Queue(kind: record.entry.kind, isRepetitive: record.isRepetitive)
                    guard state.counts[queue, default: 0] < Self.waitingLimit else { continue }
                    state.counts[queue, default: 0] += 1
                    state.waiting.append(record)
                }
            }
            return (state.waiting.count > count, state.leaderSignal)
        }
        if hasNews { signal.wake() }
        if removesService { leaderSignal?.wake() }
    }

    func replaced() {
        guard let derivation = snapshot().map(TimelineDerivation.init) else { return }
        state.withLock { $0.derivation = derivation }
    }
}
