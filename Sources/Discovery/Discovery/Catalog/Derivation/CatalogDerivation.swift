internal import Platform
public import Store
internal import Synchronization

/// Follows a manager's store into its node's catalog: what is registered, and what the cluster knows of its own nodes and tasks.
///
/// The thread that applies only notes what may be another; the work is done beside it, from a state that shows at least that.
public final class CatalogDerivation: StateObserver {
    private static let retry = Duration.seconds(1)
    /// Each time, the catalog's readers have the former one, so that what changes is copied. After more than a moment's work the next
    /// changes come together for so many times as long, but no longer than this.
    private static let (moment, rest, longestRest): (Duration, Int, Duration) = (
        .milliseconds(2), 5, .seconds(1)
    )

    private struct Inbox {
        var dirty = ClusterCatalog.Dirty(isWhole: true)
        /// The revision up to which it was told of everything.
        var heard: UInt64 = 0
        /// Whether changes were taken out that are not in the catalog yet.
        var isAtWork = false
        var waiter: UnsafeContinuation<Void, Never>?
        var isEnded = false

        /// Whether the catalog was told of changes after this revision.
        func hasNews(after revision: UInt64) -> Bool {
            dirty.isWhole || (!dirty.isEmpty && heard > revision)
        }

        mutating func takeWaiter() -> UnsafeContinuation<Void, Never>? {
            defer { waiter = nil }
            return waiter
        }
    }

    /// Not held: it holds this, and whoever runs this holds it.
    private unowned let store: Store
    private let keeper: CatalogKeeper
    private let inbox = Mutex(Inbox())

    public init(store: Store, keeper: CatalogKeeper) {
        self.store = store
        self.keeper = keeper
        store.observe(self)
    }

    /// Keeps the catalog as the store has it, until the task is cancelled. Once only.
    public func run() async {
        var catalog = ClusterCatalog()
        /// Of the changes that were made last: the next ones are of a higher one.
        var revision: UInt64 = 0
        while let (dirty, heard) = await next(after: revision) {
            let begin = ContinuousClock.now
            let snapshot = store.snapshot
            if dirty.isWhole {
                // It may take a while.
                let made = try? await runOnThread(named: "catalog") { [keeper] in
                    let (derived, changes) = ClusterCatalog.all(of: snapshot)
                    var whole = Catalog()
                    whole.apply(changes, at: snapshot.revision)
                    whole.replace(queries: try PreparedQueries(of: snapshot), at: snapshot.revision)
                    whole.revision = snapshot.revision
                    keeper.replace(by: whole)
                    return derived
                }
                guard let made else {
                    // No thread is to be had right now.
                    inbox.withLock { $0.dirty = ClusterCatalog.Dirty(isWhole: true) }
                    try? await Task.sleep(for: Self.retry)
                    continue
                }
                (catalog, revision) = (made, snapshot.revision)
            } else {
                let queries = try? dirty.hasQueries ? PreparedQueries(of: snapshot) : nil
                keeper.apply(catalog.changes(dirty, in: snapshot), queries: queries, at: heard)
                revision = heard
            }
            let settled = inbox.withLock { inbox -> UInt64? in
                inbox.isAtWork = false
                return inbox.dirty.isEmpty ? inbox.heard : nil
            }
            if let settled { keeper.advance(to: settled) }
            let work = ContinuousClock.now - begin
            if work > Self.moment { try? await Task.sleep(for: min(work * Self.rest, Self.longestRest)) }
        }
    }

    /// Objects that may have changed since, and the revision up to which nothing else did; nil at the end.
    private func next(after revision: UInt64) async -> (ClusterCatalog.Dirty, UInt64)? {
        await withTaskCancellationHandler {
            while true {
                let taken = inbox.withLock { inbox -> (ClusterCatalog.Dirty, UInt64)? in
                    guard inbox.hasNews(after: revision) else { return nil }
                    defer { inbox.dirty = ClusterCatalog.Dirty() }
                    inbox.isAtWork = true
                    return (inbox.dirty, inbox.heard)
                }
                if Task.isCancelled { return nil }
                if let taken { return taken }
                await withUnsafeContinuation { continuation in
                    let isReady = inbox.withLock { inbox in
                        if inbox.isEnded || inbox.hasNews(after: revision) { return true }
                        inbox.waiter = continuation
                        return false
                    }
                    if isReady { continuation.resume() }
                }
            }
        } onCancel: {
            inbox.withLock { inbox in
                inbox.isEnded = true
                return inbox.takeWaiter()
            }?.resume()
        }
    }

    // MARK: Hearing of changes

    /// Notes what may be another by now.
    public func applied(_ writes: [RowWrite], _ changes: [Change], revision: UInt64) {
        let (waiter, settled) = inbox.withLock { inbox -> (UnsafeContinuation<Void, Never>?, UInt64?) in
            inbox.heard = revision
            inbox.dirty.add(writes, changes)
            if inbox.dirty.isEmpty { return (nil, inbox.isAtWork ? nil : revision) }
            return (inbox.takeWaiter(), nil)
        }
        waiter?.resume()
        if let settled { keeper.advance(to: settled) }
    }

    /// Everything may be another.
    public func replaced() {
        let revision = store.revision
        inbox.withLock { inbox in
            inbox.heard = revision
            inbox.dirty = ClusterCatalog.Dirty(isWhole: true)
            return inbox.takeWaiter()
        }?.resume()
    }
}
