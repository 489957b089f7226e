internal import Model
internal import Platform
internal import Store

/// The leader's talk with one node about its proxy.
struct ProxySession {
    /// The maximum length of the problem that a node reports for its proxy.
    static let problemCharacters = 500

    /// The maximum number of ports in a report.
    static let ports = 4096

    /// Whether the node came with a proxy, which has to be told if it is no longer wanted.
    let cameWithProxy: Bool
    /// See `DispatchLevel.routeLogins`.
    var servesLogins = true
    var told: ProxyTable?
    var report: ProxyReport?
}

/// The proxies as the leader knows them, for its API.
public struct ProxyStatus: Sendable {
    let plan: ProxyPlan
    /// The last report of each proxy, by node ID.
    let reports: [String: ProxyReport]
    let traffic: TrafficBoard
    /// The ID of the node that holds the floating address, and why other nodes cannot.
    var floatingHolder: String?
    var floatingProblems: [String: String] = [:]
}

/// Sends nodes the table of their proxies, and holds tasks until the proxies are done with them.
extension Dispatcher {
    private enum ProxyLimits {
        /// How long an order waits for proxies to have its challenge. Those that are not connected by then count as unreachable.
        static let challenge: Duration = .seconds(20)
        static let poll: Duration = .milliseconds(50)
    }

    /// Nil before the first plan of this term.
    var proxyStatus: ProxyStatus? {
        plan.map {
            ProxyStatus(
                plan: $0.proxies, reports: proxies.compactMapValues(\.report), traffic: traffic,
                floatingHolder: floating.holder, floatingProblems: floating.problems)
        }
    }

    /// The same, once it shows the state of this revision.
    func proxyStatus(asOf revision: UInt64) async throws -> ProxyStatus? {
        try await clock.poll(every: Limits.planPoll, within: Limits.planWait) {
            plan?.revision ?? 0 >= revision
        }
        return proxyStatus
    }

    /// The messages that the node lacks. They count as sent.
    func proxyMessages(for nodeID: String, _ plan: ProxyPlan) -> [ManagerMessage] {
        guard let session = proxies[nodeID] else { return [] }
        guard plan.nodeIDs.contains(nodeID) else {
            guard session.told.map({ !$0.routes.isEmpty }) ?? session.cameWithProxy else { return [] }
            proxies[nodeID]?.told = ProxyTable()
            return ProxyTable().changes(since: nil).map(ManagerMessage.proxy)
        }
        guard session.told?.revision != plan.table.revision else { return [] }
        proxies[nodeID]?.told = plan.table
        return plan.changes(since: session.told?.routes.isEmpty == false ? session.told : nil).map {
            .proxy(session.servesLogins ? $0 : $0.forLevelZero)
        }
    }

    /// The nodes that `proxyMessages` may have something for since the former plan.
    func proxyNodes(concernedBy plan: ProxyPlan, since former: ProxyPlan) -> ConcernedNodes {
        if plan.table.revision == former.table.revision, plan.nodes.edition == former.nodes.edition { return .none }
        return .some(plan.nodeIDs.union(former.nodeIDs))
    }

    func note(_ report: ProxyReport, from nodeID: String) {
        var report = report
        report.problem = report.problem.map { String($0.prefix(ProxySession.problemCharacters)) }
        report.ports = report.ports.map { Array($0.prefix(ProxySession.ports)) }
        report.usedServices = report.usedServices?.filter { plan?.proxies.services[$0] != nil }
        proxies[nodeID]?.report = report
        noteForSleep()
        if !proxyDrain.held.isEmpty { lookAtLeavingTasks() }
    }

    /// - Returns: when to call again at the latest; nil if no task is held.
    func updateProxyDrain(_ plan: ProxyPlan) -> Duration? {
        let busy = plan.leaving.isEmpty ? [] : Set(proxies.values.flatMap { $0.report?.busyTasks ?? [] })
        let (reports, snapshot) = (proxies, store.snapshot)
        return proxyDrain.update(
            plan.leaving, revision: plan.table.revision, at: clock.monotonic,
            isFollowed: { Self.allFollow($0, of: plan, reports, snapshot) }, isBusy: busy.contains)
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

    /// Waits until all proxies that can be reached have the state of this revision. False if none of them runs.
    func awaitProxies(asOf revision: UInt64) async throws -> Bool {
        guard let wanted = try await proxyStatus(asOf: revision)?.plan.table.revision else { return false }
        try await clock.poll(every: ProxyLimits.poll, within: ProxyLimits.challenge) {
            plan.map { Self.allFollow(wanted, of: $0.proxies, proxies, store.snapshot) } ?? false
        }
        return proxies.values.contains { $0.report?.isRunning == true && $0.report?.revision ?? 0 >= wanted }
    }
}
