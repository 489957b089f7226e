internal import Dispatch
internal import Model
public import Platform
internal import Synchronization

/// The replicated state: tables in memory, a database that trails them, and a feed of what changed.
///
/// Reads are from any thread. `apply` and `install` are called by one thread at a time, in the order of the log.
public final class Store: Sendable {
    /// How often `update` computes its writes anew when another write came first.
    public static let updateAttempts = 12
    struct Guarded {
        /// The snapshot for readers since the last change: nil if nobody has asked for it. Otherwise the next change
        /// copies all that it touches.
        var snapshot: Snapshot?
        var revision: UInt64
        var applied = LogPosition()
        var durable = LogPosition()
        var watchers: [ChangeFeed] = []
        var observers: [any StateObserver] = []
        var loops = TableWatchers()
        var unwritten = UnwrittenChanges()
        /// From a change to the database's next write, because the last one took long.
        var flushPause: Duration = .zero
    }

    /// The changes of one command.
    private struct Transaction {
        let revision: UInt64
        let changes: [Change]
        let rowWrites: [RowWrite]
    }

    struct RowKey: Hashable, Sendable {
        let table: String
        let id: String
    }

    public let schema: Schema
    let clock: any TimeSource
    let guarded: Mutex<Guarded>
    /// The state itself, held while a batch is applied; changed in place where no reader shares it.
    let working: Mutex<StoredState>
    let storage: (any StateStorage)?
    let writer = DispatchQueue(label: "store-writer")
    let log = Logger("store")
    /// Whether the last write failed: said once. Belongs to the writer's queue.
    let isFailing = Atomic(false)
    /// Whether the database has a whole state that a loss of power may take back. Belongs to the writer's queue.
    let owesSync = Atomic(false)

    /// A state in memory alone.
    public init(schema: Schema = .cluster, clock: any TimeSource = SystemTime()) {
        self.schema = schema
        self.clock = clock
        self.storage = nil
        let snapshot = Snapshot(schema: schema)
        self.guarded = Mutex(Guarded(revision: 0))
        self.working = Mutex(StoredState(snapshot, at: LogPosition()))
    }

    /// Reads the state back from the storage.
    init(storage: any StateStorage, schema: Schema, clock: any TimeSource = SystemTime()) throws {
        self.schema = schema
        self.clock = clock
        self.storage = storage
        var (snapshot, position) = (Snapshot(schema: schema), LogPosition())
        var isDamaged = false
        do {
            (snapshot, position) = try storage.load(schema: schema)
        } catch let error as StoreError where error.isUnreadable {
            Self.noteDamage(error)
            try storage.startAnew()
            isDamaged = true
        }
        var guarded = Guarded(revision: snapshot.revision, applied: position, durable: position)
        if isDamaged || storage.hasEarlierKeys { guarded.unwritten.addAll() }
        self.guarded = Mutex(guarded)
        self.working = Mutex(StoredState(snapshot, at: position))
    }

    /// Snapshot and log, which have checksums of their own, bring back what the database should have been.
    static func noteDamage(_ error: any Error) {
        Logger("store").error("the state database is damaged, creating it again from the log", ["error": "\(error)"])
        Metrics.shared.counter(
            "martlet_state_database_damaged_total", "How often the state's database was found corrupt."
        ).increment()
    }

    // MARK: Reading

    /// The state as it is now; waits for the end of a batch that is being applied, if nobody has asked since the last.
    public var snapshot: Snapshot {
        if let snapshot = guarded.withLock({ $0.snapshot }) { return snapshot }
        return standing.snapshot
    }

    public var revision: UInt64 { guarded.withLock { $0.revision } }

    /// Gives `body` the state as it is at one moment.
    public func view<Value>(_ body: (Snapshot) throws -> Value) rethrows -> Value { try body(snapshot) }

    /// The state now and a feed of what changes from there on, without a gap or a duplicate.
    ///
    /// - Parameters:
    ///   - tables: the names of the tables to watch; nil for all. Other changes neither wake the watcher nor fill its buffer.
    ///   - limit: the most changes that are kept for a watcher who is slow.
    public func watch(tables: [String]? = nil, limit: Int = 10_000) -> (Snapshot, ChangeFeed) {
        let feed = ChangeFeed(tables: tables, limit: limit)
        let snapshot = working.withLock { working in
            guarded.withLock { guarded in
                guarded.snapshot = working.snapshot
                guarded.watchers.removeAll { $0.isEnded }
                guarded.watchers.append(feed)
            }
            return working.snapshot
        }
        return (snapshot, feed)
    }

    /// Tells the observer of every later change; it is kept as long as the store.
    public func observe(_ observer: any StateObserver) { guarded.withLock { $0.observers.append(observer) } }

    /// Waits until this member has applied the revision: what was written through another one can be read here then.
    /// Returns early when the task is cancelled.
    public func reach(revision: UInt64) async {
        let (snapshot, feed) = watch(limit: 1)
        defer { feed.cancel() }
        guard snapshot.revision < revision else { return }
        while await feed.nextBatch() != nil {
            if self.revision >= revision { return }
        }
    }

    // MARK: Applying

    /// The last entry that the state contains.
    public var applied: LogPosition { guarded.withLock { $0.applied } }

    /// The last entry that the database contains: what comes after is replayed from the log after a crash.
    public var durable: LogPosition { guarded.withLock { storage == nil ? $0.applied : $0.durable } }

    /// Whether the command is taken on a full disk: see `CommandKind.mayUseReserve`.
    public func mayUseReserve(_ command: [UInt8]) -> Bool {
        guard let (name, payload) = try? Command.parts(of: command) else { return false }
        return schema.kind(spelled: name)?.mayUseReserve(payload) ?? false
    }

    /// Applies one committed entry: see `apply(_:)`.
    public func apply(index: UInt64, term: UInt64, command: [UInt8]) throws -> [UInt8] {
        try apply([CommittedCommand(position: LogPosition(index: index, term: term), command: command)])[0]
    }

    /// Applies committed entries in their order, and shows the state after the last of them.
    ///
    /// Throws on a command that this version does not understand and on corruption: the member must stop then, at the entry
    /// before.
    /// - Returns: for each the encoded `CommandResult` (nothing for an empty command), or the results of its `CommandBatch`.
    public func apply(_ commands: [CommittedCommand]) throws -> [[UInt8]] {
        var transactions: [Transaction] = []
        var results: [[UInt8]] = []
        results.reserveCapacity(commands.count)
        let (failure, watchers, observers) = working.withLock { working in
            // Where nobody reads it, it is not shared, and need not be copied.
            let unread = guarded.withLock { guarded in
                defer { guarded.snapshot = nil }
                return guarded.snapshot
            }
            _ = consume unread
            var failure: (any Error)?
            var state = AppliedChanges(taking: &working.snapshot)
            do {
                for command in commands {
                    results.append(try apply(command, to: &state, at: &working.position, &transactions))
                }
            } catch {
                failure = error
            }
            working.snapshot = state.snapshot
            let (watchers, observers) = install(working, transactions)
            return (failure, watchers, observers)
        }
        tell(watchers, observers, of: transactions)
        scheduleFlush()
        if let failure { throw failure }
        return results
    }

    private func apply(
        _ entry: CommittedCommand, to state: inout AppliedChanges, at position: inout LogPosition,
        _ transactions: inout [Transaction]
    ) throws -> [UInt8] {
        let index = entry.position.index
        guard index > position.index else {
            throw StoreError(.outOfOrder, "entry \(index) comes after \(position.index) was applied")
        }
        guard !entry.command.isEmpty else {
            position = entry.position
            return []
        }
        let (name, payload) = try Command.parts(of: entry.command)
        let result: [UInt8]
        if name == CommandBatch.name[...] {
            let (kind, payloads) = try CommandBatch.split(payload, in: schema)
            var results = ByteWriter()
            for payload in payloads { results.data(try apply(kind, payload, to: &state, &transactions)) }
            result = results.bytes
        } else {
            guard let kind = schema.kind(spelled: name) else { throw StoreError(unknownCommand: name) }
            result = try apply(kind, payload, to: &state, &transactions)
        }
        position = entry.position
        return result
    }

    private func apply(
        _ kind: any CommandKind, _ payload: ArraySlice<UInt8>, to state: inout AppliedChanges,
        _ transactions: inout [Transaction]
    ) throws -> [UInt8] {
        let result: CommandResult
        do {
            let output = try kind.apply(payload, to: &state)
            let (changes, rowWrites) = state.accept()
            let revision = state.snapshot.revision
            transactions.append(Transaction(revision: revision, changes: changes, rowWrites: rowWrites))
            result = .applied(revision: revision, output: output)
        } catch let conflict as Conflict {
            state.reject()
            result = .conflict(conflict)
        } catch {
            state.reject()
            throw error
        }
        return result.encoded
    }

    private func install(
        _ working: StoredState, _ transactions: [Transaction]
    ) -> ([ChangeFeed], [any StateObserver]) {
        guarded.withLock { guarded in
            guarded.revision = working.snapshot.revision
            guarded.applied = working.position
            if storage != nil {
                for transaction in transactions {
                    guarded.unwritten.add(transaction.changes, transaction.rowWrites)
                }
            }
            return (guarded.watchers, guarded.observers)
        }
    }

    private func tell(_ watchers: [ChangeFeed], _ observers: [any StateObserver], of transactions: [Transaction]) {
        // A batch has thousands of rows of a few tables, so a list is quicker than a set.
        var changed: [String] = []
        defer { guarded.withLock { $0.loops }.wake(for: changed) }
        for transaction in transactions {
            let (revision, changes) = (transaction.revision, transaction.changes)
            for change in changes where !changed.contains(change.table) { changed.append(change.table) }
            for write in transaction.rowWrites where !changed.contains(write.part) { changed.append(write.part) }
            // Who watches objects need not wake up for every key that is written.
            if transaction.rowWrites.isEmpty || !changes.isEmpty {
                for watcher in watchers { watcher.publish(.changes(revision: revision, changes)) }
            }
            for observer in observers { observer.applied(transaction.rowWrites, changes, revision: revision) }
        }
    }

    // MARK: Snapshots

    /// The state as it is now, and the entry that it goes up to.
    public var standing: (snapshot: Snapshot, position: LogPosition) {
        working.withLock { working in
            guarded.withLock { $0.snapshot = working.snapshot }
            return (working.snapshot, working.position)
        }
    }

    /// Puts another state in the place of this one; watchers are told to read again. It takes no longer for a large one, and the
    /// database follows: until then `durable` is at the beginning.
    public func install(_ state: StoredState) {
        // Freeing what nobody reads any more takes long as well.
        let former = Former()
        let (watchers, observers) = working.withLock { working in
            former.snapshot = working.snapshot
            working = state
            return guarded.withLock { guarded in
                guarded.snapshot = state.snapshot
                guarded.revision = state.snapshot.revision
                guarded.applied = state.position
                guarded.durable = LogPosition()
                guarded.unwritten.addAll()
                return (guarded.watchers, guarded.observers)
            }
        }
        for watcher in watchers { watcher.publish(.lagged) }
        for observer in observers { observer.replaced() }
        guarded.withLock { $0.loops }.wake(for: nil)
        writer.async { former.snapshot = nil }
        scheduleFlush(after: FlushLimits.installDelay)
    }

    /// A state whose last reader is the database's writer. @unchecked: filled before it gets there.
    private final class Former: @unchecked Sendable {
        var snapshot: Snapshot?
    }

    /// The digest that members compare; see `Snapshot.digest`.
    public var digest: UInt64 { snapshot.digest }

    /// Goes through all rows: whether they are what was written. Takes as long as there are many.
    public func isSound() -> Bool {
        let snapshot = snapshot
        return snapshot.digest == snapshot.digestOfRows
    }
}
