import ControlAPI
import Dispatcher
import Model
import Planning
import Platform
import Proxy
import Store

/// Decides which route is probed when, from which node and through which proxy, and keeps the results. Pure.
///
/// A service gets one probe in each interval. Its routes and the proxies take turns, and a failed probe is repeated until it passes.
struct ProbeSchedule {
    enum Limits {
        /// The services that are probed at the same time.
        static let batch = 32
        /// The longest pause after a failed probe.
        static let retry: Duration = .seconds(15)
        /// A new service is not probed for this many intervals, and at most for `warmUp`.
        static let warmUpIntervals = 5
        static let warmUp: Duration = .seconds(300)
        /// In a larger cluster, only nodes with a proxy send probes.
        static let searchedNodes = 100
    }

    /// A way to the route: a proxy, and another node that reaches it.
    struct Way: Sendable {
        let proxy: Node
        /// Nil if there is no other node in the proxy's site.
        let sender: Node?
    }

    /// One probe of a service.
    struct Check: Sendable {
        let serviceID: String
        let routeID: String
        let url: String
        let port: UInt16
        let key: String?
        /// See `RouteProbe.fingerprints`.
        let fingerprints: [String]?
        let timeout: Duration
        /// One or two. The second is tried only if the first fails.
        let ways: [Way]
    }

    private struct Progress {
        var lastProbe: Duration?
        /// The number of probes that have passed.
        var turn = 0
        var routeCount = 0
        var failure: ProbeResults.Failure?

        var hasResult: Bool { failure != nil || turn >= routeCount }
    }

    /// The state of the probes of each service, by its ID.
    private var progress: [String: Progress] = [:]
    private var hasPlanned = false

    var results: ProbeResults {
        ProbeResults(
            failures: progress.compactMapValues(\.failure),
            answering: Set(progress.filter { $0.value.hasResult && $0.value.failure?.isEverywhere != true }.keys),
            isComplete: hasPlanned && progress.values.allSatisfy(\.hasResult))
    }

    /// The probes that are due. They count as sent.
    ///
    /// - Returns: also the time until the next one is due; nil if no service has routes.
    mutating func next(_ status: ProxyStatus, _ snapshot: Snapshot, wall: Timestamp, now: Duration) -> (
        checks: [Check], wait: Duration?
    ) {
        let (plan, cluster, former) = (status.plan, AlertLimits(snapshot), progress)
        let open = snapshot.alertJournal.openAlerts(of: [.routeDown])
        progress = [:]
        hasPlanned = true
        var waits: [Duration] = []
        var due: [(wait: Duration, number: Int, routed: RoutedService)] = []
        for (number, (id, routed)) in plan.services.sorted(by: { $0.key < $1.key }).enumerated() {
            let limits = cluster.with(routed.service.spec.labels)
            let (interval, routes) = (limits.duration(.probeInterval), routed.probedRoutes(in: plan.table, limits))
            let warmUp = routed.service.createdAt + min(interval * Limits.warmUpIntervals, Limits.warmUp) - wall
            guard !routes.isEmpty, warmUp <= .zero else {
                waits.append(warmUp > .zero ? warmUp : interval)
                continue
            }
            var own = former[id] ?? Progress()
            own.routeCount = routes.count
            if !routes.contains(where: { $0.route.id == own.failure?.routeID }) { own.failure = nil }
            progress[id] = own
            // A new leader hurries to find out whether the alerts of the former one still hold.
            let isUrgent = own.failure != nil || !own.hasResult && !open.isEmpty
            let pause = isUrgent ? min(interval, Limits.retry) : interval
            let wait = own.lastProbe.map { $0 + pause - now } ?? .zero - pause
            // Probes that are nearly due go now, so that the services come to share a few rounds.
            if wait <= pause / 4 { due.append((wait, number, routed)) } else { waits.append(wait) }
        }
        let suspect = open.first { $0.object.type == "node" }?.object.id
        let checks = due.sorted { ($0.wait, $0.number) < ($1.wait, $1.number) }.prefix(Limits.batch).compactMap {
            begin($0.routed, number: $0.number, suspect: suspect, status, snapshot, at: now)
        }
        return (checks, due.isEmpty ? waits.min() : .zero)
    }

    /// Takes the answers of a check, in the order of its ways. One that a node could not complete has no result.
    mutating func note(_ answers: [RouteProbe.Answer], of check: Check, at now: Duration) {
        guard var own = progress[check.serviceID], let answer = answers.first else { return }
        if answer.isFailure {
            guard answers.count == check.ways.count else { return }
            let (proxyID, isEverywhere) = (check.ways[0].proxy.id, answers.allSatisfy(\.isFailure))
            let earlier = own.failure.flatMap {
                $0.isEverywhere == isEverywhere && (isEverywhere || $0.proxyID == proxyID) ? $0 : nil
            }
            own.failure = .init(
                routeID: check.routeID, text: "\(check.url) \(answer.text(timeout: check.timeout))",
                hasWrongCertificate: answer.hasWrongCertificate, proxyID: proxyID,
                isEverywhere: isEverywhere, first: earlier?.first ?? now, last: now)
        } else {
            own.failure = nil
            own.turn += 1
        }
        // A route that hangs gets its pause too.
        own.lastProbe = now
        progress[check.serviceID] = own
    }

    /// - Parameters:
    ///   - number: spreads the services over the proxies.
    ///   - suspect: a node whose proxy has an alert. It is tried first until the service has a result.
    private mutating func begin(
        _ routed: RoutedService, number: Int, suspect: String?, _ status: ProxyStatus, _ snapshot: Snapshot,
        at now: Duration
    ) -> Check? {
        let (id, table) = (routed.service.id, status.plan.table)
        let limits = AlertLimits(snapshot).with(routed.service.spec.labels)
        progress[id]?.lastProbe = now
        // An update with a limit of errors would count the probes against its tasks.
        guard let own = progress[id], !routed.service.watchesErrors else { return nil }
        let routes = routed.probedRoutes(in: table, limits)
        let (route, url) = routes.first { $0.route.id == own.failure?.routeID } ?? routes[own.turn % routes.count]
        let port = route.tls == .off ? table.listeners.httpPort : table.listeners.httpsPort
        let first = (own.failure?.proxyID ?? (own.hasResult ? nil : suspect)).flatMap(status.plan.nodes.ids.firstIndex)
        let proxies = Self.proxies(from: first ?? number + own.turn / routes.count, on: port, status, snapshot)
        guard !proxies.isEmpty else { return nil }
        return Check(
            serviceID: id, routeID: route.id, url: url, port: port, key: table.listeners.probeKey,
            fingerprints: RouteProbe.fingerprints(of: route, in: table), timeout: limits.duration(.probeTimeout),
            ways: proxies.map { Way(proxy: $0, sender: Self.sender(to: $0, among: proxies, snapshot)) })
    }

    /// The next two nodes whose proxies listen on the port and have the present routes. The others have their own alerts.
    private static func proxies(from offset: Int, on port: UInt16, _ status: ProxyStatus, _ snapshot: Snapshot)
        -> [Node]
    {
        let ids = status.plan.nodes.ids
        var nodes: [Node] = []
        for step in ids.indices where nodes.count < 2 {
            let id = ids[(offset + step) % ids.count]
            guard let report = status.reports[id], report.isRunning, report.ports?.contains(port) != false,
                report.revision >= status.plan.table.revision, let node = snapshot.get(Node.self, id), canProbe(node)
            else { continue }
            nodes.append(node)
        }
        return nodes
    }

    /// In another site, the proxy's address may belong to another host.
    private static func sender(to proxy: Node, among proxies: [Node], _ snapshot: Snapshot) -> Node? {
        let fits = { (node: Node) in node.id != proxy.id && node.site == proxy.site && canProbe(node) }
        return proxies.first(where: fits)
            ?? (snapshot.count(Node.self) <= Limits.searchedNodes ? snapshot.all(Node.self, where: fits).first : nil)
    }

    private static func canProbe(_ node: Node) -> Bool {
        node.status.state == .ready && !node.status.isStopped
    }
}
