import APIClient
import ControlAPI
import Dispatcher
import Model
import Planning
import Platform
import Proxy
import Store

/// Finds routes that do not answer probes, or answer visitors with many errors. A service has one alert for all of its routes, which
/// stays the same when errors turn into an outage.
struct RouteFindings {
    /// The errors of a problem with its own alert may be reported this long after its end.
    private static let reportLag: Duration = .seconds(15)
    private static let key = "routes"

    /// The recent requests and errors of each route, by its ID.
    private var windows: [String: ErrorWindow] = [:]
    /// When a problem of each service last explained the failures of its routes, by its ID.
    private var explainedAt: [String: Duration] = [:]
    /// When each service that has just woken was last seen asleep or waking, by its ID.
    private var wokenAt: [String: Duration] = [:]
    private var firstSurvey: Duration?

    /// - Parameter others: the other findings of this survey. Tasks that are missing or crash, and mistakes in routes, have their own alerts.
    mutating func all(
        in snapshot: Snapshot, _ status: ProxyStatus, _ probes: ProbeResults, besides others: [Finding],
        at now: Duration
    ) -> [Finding] {
        let (plan, cluster) = (status.plan, AlertLimits(snapshot))
        let observed = now - (firstSurvey ?? now)
        firstSurvey = now - observed
        explainedAt = explainedAt.filter { plan.services[$0.key] != nil }
        for id in others.compactMap({ Self.service(explainedBy: $0.alert, plan) }) { explainedAt[id] = now }
        // The page that browsers get while a stack wakes has the status 503.
        for service in snapshot.services(with: .sleep) where service.sleepPhase != .awake { wokenAt[service.id] = now }
        wokenAt = wokenAt.filter { now - $0.value <= Self.reportLag }
        count(status.traffic.takeRouteCounts(), plan, cluster, at: now)
        var totals: [String: [(routeID: String, count: TrafficReport.Count)]] = [:]
        for id in windows.keys.sorted() {
            totals[plan.table.routes[id]?.serviceID ?? "", default: []].append((id, windows[id]?.total ?? .init()))
        }
        let open = snapshot.alertJournal.openAlerts(of: [.routeDown, .routeErrors])
        let suspects = totals.filter { $0.value.contains { $0.count.errors > 0 } }.keys
        var findings: [Finding] = []
        var faults: [String: [ProbeResults.Failure]] = [:]
        for id in Set(suspects).union(probes.failures.keys).union(open.map(\.object.id)).sorted() {
            guard let routed = plan.services[id] else { continue }
            let (service, limits) = (routed.service, cluster.with(routed.service.spec.labels))
            let isProbed = !routed.probedRoutes(in: plan.table, limits).isEmpty
            if isProbed, let failure = probes.failures[id], hasLasted(failure, of: id, limits) {
                if failure.isEverywhere {
                    findings.append(Finding(Self.down(failure, of: service), of: service, snapshot))
                    continue
                }
                faults[failure.proxyID, default: []].append(failure)
            }
            if let finding = Self.errors(totals[id] ?? [], of: service, limits, snapshot) {
                findings.append(finding)
            } else if let alert = open.first(where: { $0.object.id == id }) {
                let isUnknown =
                    alert.kind == Alert.Kind.routeDown.rawValue
                    ? isProbed && !probes.answering.contains(id)
                    : observed < limits.duration(.errorWindow) && !Self.looksHealthy(totals[id] ?? [], limits)
                if isUnknown || explainedAt[id] == now {
                    findings.append(Finding(alert, of: service, snapshot, after: nil))
                }
            }
        }
        return findings + Self.proxies(faults, probes, open: open, snapshot)
    }

    private static func service(explainedBy alert: Alert, _ plan: ProxyPlan) -> String? {
        switch Alert.Kind(rawValue: alert.kind) {
        case .serviceRestarting: alert.object.id
        case .serviceDegraded where alert.severity == .critical: alert.object.id
        case .routeProblem where alert.object.type == "route": plan.table.routes[alert.object.id]?.serviceID
        default: nil
        }
    }

    private mutating func count(
        _ counts: [String: TrafficReport.Count], _ plan: ProxyPlan, _ cluster: AlertLimits, at now: Duration
    ) {
        for id in Set(windows.keys).union(counts.keys) {
            var window = windows.removeValue(forKey: id) ?? ErrorWindow()
            guard let entry = plan.table.routes[id], entry.shouldAnswer,
                let service = plan.services[entry.serviceID]?.service, wokenAt[service.id] == nil,
                explainedAt[service.id].map({ now - $0 > Self.reportLag }) ?? true
            else { continue }
            window.advance(
                to: now, adding: counts[id], length: cluster.with(service.spec.labels).duration(.errorWindow))
            if !window.isEmpty { windows[id] = window }
        }
    }

    /// Only the time between failed probes counts, so that the last probe during an explained outage raises nothing after it.
    private func hasLasted(_ failure: ProbeResults.Failure, of serviceID: String, _ limits: AlertLimits) -> Bool {
        guard let delay = limits.delay(of: .routeDown), explainedAt[serviceID].map({ $0 < failure.last }) ?? true else {
            return false
        }
        return failure.last - max(failure.first, explainedAt[serviceID] ?? failure.first) >= delay
    }

    /// A daemon reloads HAProxy when it starts, which closes no connection.
    private static let reloadAdvice: (String, String) = (
        "Restart the daemon on each node that serves it, which reloads the proxy", "systemctl restart clusterd"
    )

    private static func down(_ failure: ProbeResults.Failure, of service: Service) -> Alert {
        let name = service.name ?? service.id
        return Alert(
            .routeDown, .critical, about: service.alertObject, key: key, reason: "\(name): \(failure.text)",
            advice: failure.hasWrongCertificate
                ? reloadAdvice : ("Read its last output", "clusterctl service logs \(name) --tail 50"))
    }

    /// The finding about the route with the most errors. Half of the limits keep a listed alert from ending.
    private static func errors(
        _ totals: [(routeID: String, count: TrafficReport.Count)], of service: Service, _ limits: AlertLimits,
        _ snapshot: Snapshot
    ) -> Finding? {
        guard let delay = limits.delay(of: .routeErrors), let share = limits.share(.errorShare) else { return nil }
        let least = Double(limits.count(.errorCount))
        let rated = totals.map { total in
            (total, excess: Double(total.count.errors) / max(least, share * Double(total.count.requests)))
        }
        guard let ((routeID, count), excess) = rated.max(by: { $0.excess < $1.excess }), excess >= 0.5 else {
            return nil
        }
        let name = service.name ?? service.id
        let alert = Alert(
            .routeErrors, about: service.alertObject, key: key,
            reason:
                "\(name): \(routeID) responded to \(count.errors) of \(max(count.errors, count.requests)) "
                + "requests with a status of 500 or higher in the last \(limits.text(.errorWindow))",
            advice: ("See the requests", "clusterctl route logs \(name)"))
        return Finding(alert, of: service, snapshot, after: excess >= 1 ? delay : nil)
    }

    /// Whether a part of a window has enough requests, and few enough errors, to end an alert of the former leader.
    private static func looksHealthy(_ totals: [(routeID: String, count: TrafficReport.Count)], _ limits: AlertLimits)
        -> Bool
    {
        guard let share = limits.share(.errorShare), limits.delay(of: .routeErrors) != nil else { return true }
        return totals.contains { $0.count.requests >= limits.count(.errorCount) }
            && totals.allSatisfy { Double($0.count.errors) <= share / 2 * Double(max(0, $0.count.requests)) }
    }

    /// One finding for each proxy that fails routes which another proxy serves.
    private static func proxies(
        _ faults: [String: [ProbeResults.Failure]], _ probes: ProbeResults, open: [Alert], _ snapshot: Snapshot
    ) -> [Finding] {
        let found = faults.sorted { $0.key < $1.key }.compactMap { nodeID, failures -> Finding? in
            guard let node = snapshot.get(Node.self, nodeID), snapshot.isUp(nodeID) else { return nil }
            let more = failures.count > 1 ? ", and so do routes of \(failures.count - 1) more services" : ""
            let alert = Alert(
                .routeDown, about: node.alertObject,
                reason: "only through the proxy on \(node.displayName), \(failures[0].text)\(more)",
                advice: failures[0].hasWrongCertificate
                    ? reloadAdvice : ("Check the network between the nodes", "clusterctl doctor"))
            return Finding(alert, for: .service)
        }
        let undecided = open.filter { alert in
            alert.object.type == "node" && snapshot.isUp(alert.object.id)
                && (!probes.isComplete || probes.failures.values.contains { $0.proxyID == alert.object.id })
        }
        return found + undecided.map { Finding($0, for: .service, after: nil) }
    }
}

extension RouteOverview {
    var findings: [Finding] { openAlerts.map { Finding($0, for: .service) } }
}
