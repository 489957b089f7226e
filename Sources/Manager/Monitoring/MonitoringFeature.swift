package import ControlAPI
import Dispatcher
import HTTP
package import Model
import Platform
import Proxy
import Store

/// Alerts, the state of routes, the timeline, metrics, and the search in the logs and figures that nodes keep.
package struct MonitoringFeature: LeaderFeature {
    /// Nil without a term.
    var alerts: AlertLoop?
    /// Nil without a term, or on a manager that keeps no timeline.
    private(set) var timeline: TimelineMerge?
    package private(set) var loops: [Loop] = []

    /// The timeline's recorder wakes the merge of this term from now on. Without a term, it wakes none.
    package init(_ term: LeaderTerm?, sender: AlertSender, timeline own: Timeline?) {
        defer { own?.recorder.lead(waking: timeline?.signal) }
        guard let term else { return }
        let prober = term.nodeClient.map { Self.prober(term, $0) }
        let logs = LogWatch(store: term.store, clock: term.clock) { await LogSearcher(term.api, $0, on: $1).collect() }
        let (dispatcher, clock) = (term.dispatcher, term.clock)
        let alerts = AlertLoop(
            store: term.store, proposer: term.proposer, members: term.members, clock: clock, sender: sender
        ) {
            await ClusterSurvey.Reports(
                members: term.members.members(), failover: (dispatcher.volumes.failover, clock.monotonic),
                proxies: dispatcher.proxies.status, usage: dispatcher.usage.figures,
                probes: prober?.results ?? ProbeResults(), logs: logs.matches,
                brokenPaths: dispatcher.brokenPaths, narrowPaths: dispatcher.narrowPaths,
                excluded: dispatcher.excludedMachines, now: clock.monotonic)
        }
        let merge = own.flatMap { own in
            term.nodeClient.map { TimelineMerge(own, store: term.store, clock: clock, client: $0) }
        }
        (self.alerts, timeline) = (alerts, merge)
        loops = [
            alerts.run, { await merge?.run() }, LogRemovalLoop(api: term.api).run, { await prober?.run() }, logs.run,
        ]
    }

    private static func prober(_ term: LeaderTerm, _ client: @escaping ClusterAPI.NodeClient) -> RouteProber {
        RouteProber(store: term.store, clock: term.clock) {
            try await term.dispatcher.proxies.status(asOf: term.store.snapshot.revision)
        } send: { probe, node in
            try await client(node.id, node.description.hostname).callNode(.post, RouteProbe.path, json: probe)
                .decode(RouteProbe.Answer.self)
        }
    }

    /// Sends a summary of newer images at once, and returns whether all its receivers have accepted it.
    package func announceNewerImages(_ summary: String) async -> Bool {
        let advice = ("List the newer images of a stack", "clusterctl stack outdated STACK")
        return await alerts?.announce(Alert(.newerImages, about: .cluster, reason: summary, advice: advice)) ?? false
    }

    package func register(in leader: inout LeaderRoutes) {
        MetricsRoutes.register(in: &leader)
        UsageHistoryRoute.register(in: &leader)
        KeptLogRoutes.register(in: &leader)
        RouteListRoute.register(in: &leader)
        AlertRoutes.register(in: &leader)
        AlertLimitRoutes.register(in: &leader)
        TimelineRoutes.register(in: &leader)
        TaskFailureRoute.register(in: &leader)
    }

    package func check(_ spec: ServiceSpec) throws {
        try AlertLimits.check(spec)
        _ = try MetricsPage(spec)
    }

    package func check(_ spec: NodeSpec) throws { try AlertLimits.check(spec) }
}
