import Model
import Platform

/// Turns the counters of HAProxy's workers, which begin at 0 after each reload, into reports for the leader and into metrics. Pure.
struct TrafficMeter {
    private var worker: Int32?
    /// The worker's counters at the last reading, by backend and server.
    private var last: [[String?]: StatisticsRow] = [:]
    private var unreported = TrafficReport(seconds: 0)
    private var wasBusy = false
    /// Since the daemon started, by the ID of the route.
    private var totals: [String: (service: String, count: TrafficReport.Count)] = [:]
    /// The durations of requests since the daemon started, by the ID of the route.
    private var durations: [String: (service: String, counts: DurationCounts)] = [:]
    /// The routes at the last reading, and their IDs by the names of their backends.
    private var routes: [String: ProxyRoute] = [:]
    private var ids: [String: String] = [:]
    /// Durations of backends that the next reading may know.
    private var unassigned: [String: DurationCounts] = [:]
    private(set) var lastReport: Duration

    init(at now: Duration) { lastReport = now }

    mutating func add(_ rows: [StatisticsRow], of worker: Int32?, _ layout: ProxyLayout) {
        if worker != self.worker { (self.worker, last) = (worker, [:]) }
        routes = layout.table.routes
        ids = Dictionary(layout.backends.map { ($0.value.name, $0.key) }) { first, _ in first }
        totals = totals.filter { layout.table.routes[$0.key]?.serviceName == $0.value.service }
        durations = durations.filter { routes[$0.key]?.serviceName == $0.value.service }
        let waiting = unassigned
        add(waiting)
        unassigned = [:]
        for row in rows {
            let former = last.updateValue(row, forKey: [row.backend, row.server])
            let count = TrafficReport.Count(
                requests: max(0, row.requests - (former?.requests ?? 0)),
                errors: max(0, row.errors - (former?.errors ?? 0)),
                milliseconds: row.milliseconds)
            guard count.requests > 0 || count.errors > 0, let id = ids[row.backend], let route = layout.table.routes[id]
            else { continue }
            if row.server == nil {
                unreported.routes[id, default: .init()].add(count)
                totals[id, default: (route.serviceName, .init())].count.add(count)
            } else if route.isWatched, let task = row.taskID {
                unreported.tasks[task, default: .init()].add(count)
            }
        }
    }

    /// Adds durations from the access log, by the names of their backends.
    mutating func add(_ counted: [String: DurationCounts]) {
        for (backend, counts) in counted {
            if let id = ids[backend], let route = routes[id] {
                durations[id, default: (route.serviceName, DurationCounts())].counts.add(counts)
            } else {
                unassigned[backend, default: DurationCounts()].add(counts)
            }
        }
    }

    /// The durations of a route's requests since the daemon started; nil if there were none.
    func durations(of routeID: String) -> DurationCounts? { durations[routeID]?.counts }

    /// The requests since the last call; nil if there were none then and now.
    mutating func report(at now: Duration) -> TrafficReport? {
        var report = unreported
        report.seconds = (now - lastReport).seconds
        let isNews = wasBusy || !report.routes.isEmpty
        (unreported, lastReport, wasBusy) = (TrafficReport(seconds: 0), now, !report.routes.isEmpty)
        return isNews ? report : nil
    }

    /// The requests of a route since the daemon started.
    func total(of routeID: String) -> TrafficReport.Count { totals[routeID]?.count ?? .init() }

    var metrics: [MetricFamily] {
        let series = totals.sorted { $0.key < $1.key }.map {
            (labels: ["route": $0.key, "service": $0.value.service], count: $0.value.count)
        }
        return [
            MetricFamily(
                name: "martlet_route_requests_total", help: "Requests of a route that this node's proxy has served.",
                isCounter: true, values: series.map { ($0.labels, Double($0.count.requests)) }),
            MetricFamily(
                name: "martlet_route_errors_total",
                help: "Requests with a status of 500 or higher, or whose task closed the connection.",
                isCounter: true, values: series.map { ($0.labels, Double($0.count.errors)) }),
            MetricFamily(
                name: "martlet_route_latency_seconds",
                help: "Mean time until a task began to respond, over the route's last 1,024 requests.",
                values: series.map { ($0.labels, Double($0.count.milliseconds) / 1000) }),
            MetricFamily(
                histogram: "martlet_route_duration_seconds", help: "Time from a request to the end of its response.",
                bounds: DurationCounts.bounds.map { Double($0) / 1000 },
                values: durations.sorted { $0.key < $1.key }.map {
                    (
                        ["route": $0.key, "service": $0.value.service], $0.value.counts.buckets,
                        $0.value.counts.milliseconds / 1000
                    )
                }),
        ]
    }
}
