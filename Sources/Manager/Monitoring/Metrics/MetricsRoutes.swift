import Access
import ControlAPI
import HTTP
import Model
import Planning
import Platform
import Store

/// `/cluster/metrics`: the state of the cluster for Prometheus, and the targets that it can scrape.
///
/// They are routes of the API, because the metrics port has no access control. Every manager gives the leader's answer.
enum MetricsRoutes {
    static func register(in leader: inout LeaderRoutes) {
        leader.get("/cluster/metrics", .open) { api, request in
            let loop = try await AlertRoutes(api: api).loop()
            let (proxies, view) = (try await api.proxyStatus(), try api.view(for: request))
            let metrics = ClusterMetrics(
                view: view, now: api.now(), managers: await api.operations.managerStatuses(),
                routes: RouteOverview(status: proxies, view: view, now: api.now()).listing(of: nil).routes,
                alerts: await loop.alerts(for: view))
            return HTTPResponse(
                .ok, headers: ["Content-Type": "text/plain; version=0.0.4; charset=utf-8"],
                body: HTTPBody(await metrics.text()))
        }
        leader.get("/cluster/metrics/tasks", .read(.task, .byLabels)) { api, request in
            let view = try api.view(for: request)
            let networks = try request.query.values(of: "network").map { try view.find(Network.self, $0).id }
            return try .json(ScrapeTarget.tasks(in: view, on: networks))
        }
        leader.get("/cluster/metrics/nodes", .read(.node, .byLabels)) { api, request in
            guard let port = request.query["port"].flatMap({ UInt16($0) }), port > 0 else {
                throw HTTPError(.badRequest, "'port' must be the port on which the nodes serve metrics, such as 9323")
            }
            return try .json(ScrapeTarget.nodes(in: try api.view(for: request), port: port))
        }
    }
}
