import Access
import ControlAPI
import HTTP
import Model
import Planning

/// `/cluster/routes`: the routes of services, with the problems that also become alerts.
enum RouteListRoute {
    static func register(in leader: inout LeaderRoutes) {
        leader.get("/cluster/routes", .read(.service, .byLabels)) { api, request in
            let view = try api.view(for: request)
            let overview = RouteOverview(status: try await api.reportedProxyStatus(), view: view, now: api.now())
            return try .json(overview.listing(of: try view.serviceIDs(named: request.query.values(of: "service"))))
        }
    }
}
