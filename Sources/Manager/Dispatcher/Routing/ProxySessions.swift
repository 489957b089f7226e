package import Model
import Planning
import Platform
import Store
import Synchronization

/// The leader's talk with one node about its proxy.
struct ProxySession {
    /// The maximum length of the problem that a node reports for its proxy.
    static let problemCharacters = 500

    /// The maximum number of ports in a report.
    static let ports = 4096

    /// Whether the node came with a proxy, which has to be told if it is no longer wanted.
    let cameWithProxy: Bool
    var told: ProxyTable?
    var report: ProxyReport?
}

/// The proxies as the leader knows them, for its API.
public struct ProxyStatus: Sendable {
    package let plan: ProxyPlan
    /// The revision of the state from which the plan was made.
    package var revision: UInt64 = 0
    /// The last report of each proxy, by node ID.
    package let reports: [String: ProxyReport]
    package let traffic: TrafficBoard
    /// The ID of the node that holds the floating address, and why other nodes cannot.
    package var floatingHolder: String?
    package var floatingProblems: [String: String] = [:]
}

/// Sends nodes the table of their proxies, keeps their reports, and holds tasks until the proxies are done with them.
package final class ProxySessions: Sendable {
    private enum Limits {
        /// How long an order waits for proxies to have its challenge. Those that are not connected by then count as unreachable.
        static let challenge: Duration = .seconds(20)
        static let poll: Duration = .milliseconds(50)
        /// How often and how long a request waits for the next round of assignments.
        static let planPoll: Duration = .milliseconds(10)
        static let planWait: Duration = .seconds(2)
    }

    private struct State {
        /// Nil before the first plan of this term.
        var plan: ProxyPlan?
        var revision: UInt64 = 0
        /// The sessions of the connected agents that announce `.routes`, by node ID.
        var sessions: [String: ProxySession] = [:]
        var drain = ProxyDrain()
        var listener: (@Sendable () -> Void)?
    }

    /// The requests that proxies serve.
    package let traffic = TrafficBoard()
    /// Woken when the table of the proxies or their settings have changed.
    let tableChanges = Signal()
    private let floating: FloatingPlacement
    private let store: Store
    private let clock: any TimeSource
    private let state = Mutex(State())

    init(store: Store, clock: any TimeSource, floating: FloatingPlacement) {
        (self.store, self.clock, self.floating) = (store, clock, floating)
    }

    // MARK: For the dispatcher

    func connect(_ nodeID: String, _ registration: Registration) {
        let session = ProxySession(cameWithProxy: registration.runsProxy == true)
        state.withLock { $0.sessions[nodeID] = session }
    }

    func disconnect(_ nodeID: String) {
        traffic.forget(nodeID)
        state.withLock { $0.sessions.removeValue(forKey: nodeID)?.report == nil ? nil : $0.listener }?()
    }

    /// Takes the plan of a round of assignments, which was made from the state of this revision.
    func follow(_ plan: ProxyPlan, asOf revision: UInt64) {
        let (former, listener) = state.withLock { state in
            state.revision = revision
            return (exchange(&state.plan, with: plan), state.listener)
        }
        if plan.stamps != former?.stamps || plan.table.revision != former?.table.revision { tableChanges.wake() }
        listener?()
    }

    /// The messages that the node lacks. They count as sent.
    func messages(for nodeID: String, _ plan: ProxyPlan) -> [ManagerMessage] {
        state.withLock { state in
            guard let session = state.sessions[nodeID] else { return [] }
            guard plan.nodeIDs.contains(nodeID) else {
                guard session.told.map({ !$0.routes.isEmpty }) ?? session.cameWithProxy else { return [] }
                state.sessions[nodeID]?.told = ProxyTable()
                return ProxyTable().changes(since: nil).map(ManagerMessage.proxy)
            }
            guard session.told?.revision != plan.table.revision else { return [] }
            state.sessions[nodeID]?.told = plan.table
            return plan.changes(since: session.told?.routes.isEmpty == false ? session.told : nil).map(
                ManagerMessage.proxy)
        }
    }

    /// The nodes that `messages` may have something for since the former plan.
    static func nodes(concernedBy plan: ProxyPlan, since former: ProxyPlan) -> ConcernedNodes {
        if plan.table.revision == former.table.revision, plan.nodes.edition == former.nodes.edition { return .none }
        return .some(plan.nodeIDs.union(former.nodeIDs))
    }

    func note(_ given: ProxyReport, from nodeID: String) {
        var report = given
        report.problem = report.problem.map { String($0.prefix(ProxySession.problemCharacters)) }
        report.ports = report.ports.map { Array($0.prefix(ProxySession.ports)) }
        let listener = state.withLock { state in
            report.usedServices = report.usedServices?.filter { state.plan?.services[$0] != nil }
            state.sessions[nodeID]?.report = report
            return state.listener
        }
        listener?()
    }

    /// Only a proxy has traffic to report.
    func note(_ report: TrafficReport, from nodeID: String) {
        if plan?.nodeIDs.contains(nodeID) == true { traffic.apply(report, from: nodeID) }
    }

    /// The tasks that are to stop, and that proxies may still use.
    var heldTasks: Set<String> { state.withLock { $0.drain.held } }

    /// - Returns: when to call again at the latest; nil if no task is held.
    func updateHeldTasks(_ plan: ProxyPlan) -> Duration? {
        state.withLock { state in
            let (sessions, snapshot) = (state.sessions, store.snapshot)
            let busy = plan.leaving.isEmpty ? [] : Set(sessions.values.flatMap { $0.report?.busyTasks ?? [] })
            return state.drain.update(
                plan.leaving, revision: plan.table.revision, at: clock.monotonic,
                isFollowed: { Self.allFollow($0, of: plan, sessions, snapshot) }, isBusy: busy.contains)
        }
    }

    /// A node without a session counts until it is down: its proxy goes on while it looks for this leader, or its daemon restarts.
    private static func allFollow(
        _ revision: UInt64, of plan: ProxyPlan, _ sessions: [String: ProxySession], _ snapshot: Snapshot
    ) -> Bool {
        plan.nodeIDs.allSatisfy { id in
            sessions[id]?.report?.revision ?? 0 >= revision
                || snapshot.read(Node.self, id, \.status.state) ?? .down == .down
        }
    }

    // MARK: For the API and the loops

    /// Nil before the first plan of this term.
    var plan: ProxyPlan? { state.withLock { $0.plan } }

    /// The last report of a node's proxy.
    func report(of nodeID: String) -> ProxyReport? { state.withLock { $0.sessions[nodeID]?.report } }

    /// Calls the listener from now on, after each round of assignments and each change of the reports. There is one listener.
    package func onChange(_ listener: @escaping @Sendable () -> Void) { state.withLock { $0.listener = listener } }

    /// Nil before the first plan of this term.
    package var status: ProxyStatus? {
        let (state, handover) = (state.withLock { $0 }, floating.handover)
        return state.plan.map {
            ProxyStatus(
                plan: $0, revision: state.revision, reports: state.sessions.compactMapValues(\.report),
                traffic: traffic,
                floatingHolder: handover.holder, floatingProblems: handover.problems)
        }
    }

    /// The same, once it shows the state of this revision.
    package func status(asOf revision: UInt64) async throws -> ProxyStatus? {
        try await clock.poll(every: Limits.planPoll, within: Limits.planWait) {
            state.withLock { $0.revision } >= revision
        }
        return status
    }

    /// Waits until all proxies that can be reached have the state of this revision. False if none of them runs.
    package func waitForState(of revision: UInt64) async throws -> Bool {
        guard let wanted = try await status(asOf: revision)?.plan.table.revision else { return false }
        try await clock.poll(every: Limits.poll, within: Limits.challenge) {
            let state = state.withLock { $0 }
            return state.plan.map { Self.allFollow(wanted, of: $0, state.sessions, store.snapshot) } ?? false
        }
        return status?.reports.values.contains { $0.isRunning && $0.revision >= wanted } == true
    }
}
