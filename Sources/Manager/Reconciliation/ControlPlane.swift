import Model
package import Planning
package import Platform
package import Store
import Synchronization

/// The leader's loop: a full view at first, then what the change feed and the planners' deadlines ask for.
///
/// Runs until its task is cancelled. An error of the proposer (no quorum, overload) is waited out: nothing is done to any
/// task meanwhile.
package final class ControlPlane: Sendable {
    enum Limits {
        /// Between rounds, so that changes come together.
        static let pause: Duration = .milliseconds(2)
        static let retry = Backoff(from: .milliseconds(200), to: .milliseconds(200))
        /// After a round that found nothing to do, services whose tasks only go on wait so many times as long as it took: while the tasks of
        /// a large service begin, something changes all the time.
        static let progressShare = 4
        /// And no longer than this: an update may wait for them.
        static let progressPause: Duration = .milliseconds(250)
        /// From one look at what nodes or everybody share to the next one, so many times as long as it took: each node that comes or goes
        /// asks for one, and there may be thousands. Services that change are looked at meanwhile.
        static let wideShare = 2
        /// After joins the share is greater by one for so many nodes: the round has written the ingress addresses of all nodes.
        static let nodesPerShare = 50
        /// And no longer than this: the wait for a majority counts as well.
        static let longestRest: Duration = .seconds(2)
        /// Everything is looked at again after this long, whatever happened: a clock that was set, a lost wake.
        static let fullInterval: Duration = .seconds(30)
    }

    private struct Inbox {
        /// Services that something mattered to.
        var scope = Scope.none
        /// Services whose tasks went on, and when they are looked at.
        var progress = Scope.none
        var progressDue: Duration = .zero
        /// Nodes that changed, or all services, and when they are looked at.
        var wide = Scope.all
        var wideDue: Duration = .zero
        /// The number of nodes at the end of the last such look.
        var nodeCount = Int.max
        /// Something may have become free that a waiting task of any service needs.
        var hasRoom = true
        /// When a service is due, by the monotonic clock: the time of day may be set.
        var deadlines: [String: Duration] = [:]
        /// The same for all of them.
        var nextFull: Duration = .zero

        /// When there is something to do though nothing changes.
        var nextDue: Duration {
            [deadlines.values.min(), wide == .none ? nil : wideDue, progress == .none ? nil : progressDue]
                .compactMap(\.self).reduce(nextFull, min)
        }
    }

    private static let roundSeconds = Metrics.shared.histogram(
        "martlet_control_plane_round_seconds", "Time of one round of planners and its commit.")

    private let store: Store
    private let proposer: any Proposer
    private let clock: any TimeSource
    private let identifiers: any IdentifierSource
    private let inbox = Mutex(Inbox())
    private let signal = Signal()

    package init(store: Store, proposer: any Proposer, clock: any TimeSource, identifiers: any IdentifierSource) {
        self.store = store
        self.proposer = proposer
        self.clock = clock
        self.identifiers = identifiers
    }

    package func run() async {
        let (_, feed) = store.watch()
        defer { feed.cancel() }
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await self.listen(to: feed) }
            group.addTask { await self.reconcile() }
            await group.next()
            group.cancelAll()
        }
    }

    private func listen(to feed: ChangeFeed) async {
        while let events = await feed.nextBatch() {
            inbox.withLock { inbox in
                for event in events {
                    switch event {
                    case .lagged: inbox.wide = .all
                    case .changes(_, let changes):
                        for change in changes {
                            let scope = Scope(change)
                            if scope.isWide {
                                inbox.wide.add(scope)
                            } else if change.isProgress {
                                inbox.progress.add(scope)
                            } else {
                                inbox.scope.add(scope)
                            }
                            if change.givesRoom { inbox.hasRoom = true }
                        }
                    }
                }
            }
            signal.wake()
        }
    }

    private func reconcile() async {
        var reconciler = Reconciler()
        var burst = ServiceBurst()
        let loop = ControlLoop(
            to: "commit scheduling decisions", on: clock, wokenBy: signal, rest: .fixed(Limits.pause),
            retry: Limits.retry)
        await loop.run {
            // The tasks of a lost node do not wait for the end of a burst.
            while inbox.withLock({ $0.wide == .none }),
                let pause = burst.pause(services: store.snapshot.count(Service.self), at: clock.monotonic)
            {
                try await clock.pause(for: pause)
            }
            let services = store.snapshot.count(Service.self)
            let (scope, hasRoom) = take()
            let start = clock.monotonic
            defer { Self.roundSeconds.observe((clock.monotonic - start).seconds) }
            let writes = try await round(&reconciler, scope, hasRoom)
            burst.noteRound(writes: writes, services: services, at: clock.monotonic)
            return inbox.withLock { $0.nextDue } - clock.monotonic
        }
    }

    /// The services to plan now, those among them whose time has come.
    private func take() -> (Scope, hasRoom: Bool) {
        let now = clock.monotonic
        return inbox.withLock { inbox in
            if now >= inbox.nextFull { inbox.wide = .all }
            if inbox.wide != .none, now >= inbox.wideDue {
                inbox.scope.add(inbox.wide)
                inbox.wide = .none
            }
            if inbox.scope.isAll { inbox.nextFull = now + Limits.fullInterval }
            // A look at everything is one at these as well.
            if inbox.scope.isAll || now >= inbox.progressDue {
                inbox.scope.add(inbox.progress)
                inbox.progress = .none
            }
            for (id, instant) in inbox.deadlines where instant <= now {
                inbox.scope.add(id)
                inbox.deadlines[id] = nil
            }
            defer { (inbox.scope, inbox.hasRoom) = (.none, false) }
            return (inbox.scope, inbox.hasRoom)
        }
    }

    /// Plans, commits, and returns the number of writes. What could not be committed is planned again.
    private func round(_ reconciler: inout Reconciler, _ scope: Scope, _ hasRoom: Bool) async throws -> Int {
        guard scope != .none else { return 0 }
        // In this order: should time pass between the two, services are looked at too early, and then again. Never too late.
        let (monotonic, now) = (clock.monotonic, clock.wall)
        let draft = Phase.schedule.measure {
            reconciler.plan(
                store.snapshot, scope, triesAll: hasRoom, now: now, monotonic: monotonic, identifiers: identifiers)
        }
        inbox.withLock { inbox in
            for (id, instant) in draft.deadlines {
                let due = monotonic + (instant - now)
                inbox.deadlines[id] = min(inbox.deadlines[id] ?? due, due)
            }
        }
        guard !draft.transaction.isEmpty else {
            if scope.isWide { restFromWide(since: monotonic) } else { restFromProgress(since: monotonic) }
            return 0
        }
        do {
            try await store.commit(draft.transaction, through: proposer)
            if scope.isWide { restFromWide(since: monotonic) }
            return draft.transaction.count
        } catch let error as StoreError where error.code == .conflict {
            retry(scope, hasRoom)
            return 0
        } catch {
            retry(.all, true)
            throw error
        }
    }

    private func restFromWide(since begin: Duration) {
        let now = clock.monotonic
        let nodeCount = store.snapshot.count(Node.self)
        inbox.withLock { inbox in
            let share = Limits.wideShare + (nodeCount > inbox.nodeCount ? nodeCount / Limits.nodesPerShare : 0)
            inbox.nodeCount = nodeCount
            inbox.wideDue = now + min((now - begin) * share, Limits.longestRest)
        }
    }

    private func restFromProgress(since begin: Duration) {
        let now = clock.monotonic
        inbox.withLock { inbox in
            // A round before that time has not taken what waits, and must not put it off.
            guard inbox.progressDue <= begin else { return }
            inbox.progressDue = now + min((now - begin) * Limits.progressShare, Limits.progressPause)
        }
    }

    private func retry(_ scope: Scope, _ hasRoom: Bool) {
        inbox.withLock { inbox in
            inbox.hasRoom = inbox.hasRoom || hasRoom
            if scope.isWide {
                // Without the rest after the last one: services whose tasks could not be written wait for it.
                inbox.wide.add(scope)
                inbox.wideDue = .zero
            } else {
                inbox.scope.add(scope)
            }
        }
        signal.wake()
    }
}
