internal import Model
public import Platform
public import Store
import Synchronization

/// Ends sessions that nobody renews, whose node is down, whose task has exited or one of whose checks is critical, delays of locks that are
/// over, and prepared queries whose session has ended: on the leader, by replicated commands.
public final class SessionKeeper: Sendable {
    enum Limits {
        /// How late an end may be noticed.
        static let interval = Duration.milliseconds(200)
        /// Until what could not be ended is tried again.
        static let retry = Duration.seconds(1)
    }

    private let store: Store
    private let proposer: any Proposer
    private let catalog: CatalogKeeper?
    let time: any TimeSource
    private let deadlines = Mutex<SessionDeadlines?>(nil)
    private let loop = Mutex<Task<Void, Never>?>(nil)
    /// The stamps of the nodes and sessions of which no session was found to have lost its node.
    private let settled = Mutex<[UInt64]>([])
    /// The stamps of the tasks and sessions at the last search that found all tasks with sessions alive.
    private let settledTasks = Mutex<[UInt64]>([])
    /// The stamps of the prepared queries and sessions of which no query was found to have lost its session.
    private let settledQueries = Mutex<[UInt64]>([])
    private let log = Logger("sessions")

    /// - Parameter catalog: follows the same store, and says how checks stand.
    public init(
        store: Store, proposer: any Proposer, catalog: CatalogKeeper? = nil, time: any TimeSource = SystemTime()
    ) {
        self.store = store
        self.proposer = proposer
        self.catalog = catalog
        self.time = time
    }

    /// This member leads: all time counts from now on.
    public func lead() {
        count()
        // Ended by `rest`: a term has no scope of its own.
        let task = Task { [weak self, store] in
            let rounds = ControlLoop(to: "end sessions", on: SystemTime(), rest: .fixed(Limits.interval))
            await rounds.run(watching: [PreparedQuery.self], parts: [SessionState.self], in: store) {
                try await self?.endDue()
                return store.snapshot.part(SessionState.self).isEmpty ? nil : .zero
            }
        }
        loop.withLock { loop in
            loop?.cancel()
            loop = task
        }
    }

    /// Counts all time from now on; for tests, which call `endDue` themselves.
    func count() { deadlines.withLock { $0 = SessionDeadlines() } }

    /// This member leads no longer.
    public func rest() {
        deadlines.withLock { $0 = nil }
        loop.withLock { loop in
            loop?.cancel()
            loop = nil
        }
    }

    /// - Returns: nil if the session is over, or about to be, or where this member does not keep the time.
    func renew(_ id: String) -> KeySession? {
        let sessions = store.snapshot.part(SessionState.self)
        guard let session = sessions.session(id) else { return nil }
        let now = time.monotonic
        let isRenewed = deadlines.withLock { deadlines in
            deadlines?.follow(sessions, now: now)
            return deadlines?.renew(id, now: now) ?? false
        }
        return isRenewed ? session : nil
    }

    /// Ends the sessions, delays and prepared queries that are due.
    func endDue() async throws {
        let snapshot = store.snapshot
        let sessions = snapshot.part(SessionState.self)
        let now = time.monotonic
        let (due, dependent, owned) = deadlines.withLock {
            deadlines -> (SessionDeadlines.Due, [KeySession], [KeySession]) in
            deadlines?.follow(sessions, now: now)
            let due = deadlines?.takeDue(now: now, limit: SessionCommand.Limits.batch, retry: Limits.retry)
            return (due ?? .init(), deadlines?.dependent ?? [], deadlines?.owned ?? [])
        }
        let lost =
            due.sessions + sessionsOfLostNodes(snapshot, sessions) + sessionsOfFailedChecks(dependent)
            + sessionsOfExitedTasks(owned, snapshot, now: now)
        if !lost.isEmpty {
            log.info("sessions end", ["ids": lost.joined(separator: ",")])
            _ = try await proposer.propose(SessionCommand.destroy(lost).encoded)
        }
        if !due.delays.isEmpty {
            let ended = due.delays.map { (key: $0.key, revision: $0.revision) }
            _ = try await proposer.propose(SessionCommand.endDelays(ended).encoded)
        }
        try await endQueries()
    }

    /// Removes prepared queries whose session has ended.
    func endQueries() async throws {
        let snapshot = store.snapshot
        let sessions = snapshot.part(SessionState.self)
        let state = [snapshot.stamp(of: PreparedQuery.self), sessions.stamp]
        guard snapshot.count(PreparedQuery.self) > 0, settledQueries.withLock({ $0 != state }) else { return }
        let lost = snapshot.all(PreparedQuery.self)
            .filter { !$0.session.isEmpty && sessions.session($0.session) == nil }.map(\.id)
        guard !lost.isEmpty else { return settledQueries.withLock { $0 = state } }
        log.info("prepared queries end with their sessions", ["ids": lost.joined(separator: ",")])
        try await store.update(through: proposer, at: time.wall) { transaction in
            for id in lost.prefix(Command.writesLimit) {
                // It may have another session by now.
                let session = transaction.get(PreparedQuery.self, id)?.session ?? ""
                guard !session.isEmpty, transaction.snapshot.part(SessionState.self).session(session) == nil else {
                    continue
                }
                transaction.delete(PreparedQuery.self, id)
            }
        }
    }

    /// A session is over when a check that it depends on is critical or gone.
    private func sessionsOfFailedChecks(_ sessions: [KeySession]) -> [String] {
        guard let keeper = catalog, !sessions.isEmpty else { return [] }
        let catalog = keeper.current
        let failed = sessions.filter { session in
            // A catalog that is still being made may lack the check.
            keeper.hasReached(session.create)
                && session.otherChecks.contains { id in
                    catalog.check(onNode: session.node, id: id)?.status ?? .critical == .critical
                }
        }
        return failed.prefix(SessionCommand.Limits.batch).map(\.id)
    }

    /// The session of a task ends with that task, and never because its node is silent: see `SessionOwner.Fate`.
    private func sessionsOfExitedTasks(_ owned: [KeySession], _ snapshot: Snapshot, now: Duration) -> [String] {
        let state = [snapshot.stamp(of: ClusterTask.self), snapshot.part(SessionState.self).stamp]
        guard !owned.isEmpty, settledTasks.withLock({ $0 != state }) else { return [] }
        let fates = Dictionary(grouping: owned) { $0.owner?.fate(in: snapshot) ?? .alive }
        let exited: [String] = (fates[.exited] ?? []).map(\.id)
        let abandoned: [String] = (fates[.abandoned] ?? []).map(\.id)
        if exited.isEmpty, abandoned.isEmpty { settledTasks.withLock { $0 = state } }
        let overdue: [String] = deadlines.withLock { $0?.overdue(abandoned: abandoned, now: now) ?? [] }
        return Array((exited + overdue).prefix(SessionCommand.Limits.batch))
    }

    /// A session that depends on its node's health is over when the node is down or was removed.
    private func sessionsOfLostNodes(_ snapshot: Snapshot, _ sessions: SessionState) -> [String] {
        let state = [snapshot.stamp(of: Node.self), sessions.stamp]
        guard sessions.count > 0, settled.withLock({ $0 != state }) else { return [] }
        let nodes = snapshot.all(Node.self)
        // A store without nodes is no cluster's, but a test's.
        guard !nodes.isEmpty else { return [] }
        let bound = sessions.all.filter { $0.checks.contains(CatalogCheck.nodeHealth) }
        var lost = Set(bound.map(\.node))
        // A machine that was installed again has the hostname of its former node, which stays among the nodes.
        let live = nodes.filter { $0.status.state != .down }
        for node in live {
            lost.remove(node.discoveryName)
            lost.remove(MemberNames.longName(node.discoveryName, of: node.id))
        }
        if !lost.isEmpty {
            // Nodes that were given a name since had their hostname before.
            lost.subtract(Set(live.map(\.description.hostname)).subtracting(nodes.map(\.discoveryName)))
        }
        guard !lost.isEmpty else {
            settled.withLock { $0 = state }
            return []
        }
        return bound.filter { lost.contains($0.node) }.prefix(SessionCommand.Limits.batch).map(\.id)
    }
}

extension Node {
    /// Its name in the discovery API.
    var discoveryName: String {
        if let name = spec.name, !name.isEmpty { return name }
        return description.hostname
    }
}
