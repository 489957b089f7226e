import Access
import HTTP
import Model

/// Calls of the Engine API that nothing answers yet. Clients are told so, instead of that a page was not found.
enum MissingCalls {
    static func register(in routes: inout APIRoutes) {
        let (plugins, checkpoints) = (unsupported("docker plugin"), unsupported("docker checkpoint"))
        for pattern in ["/plugins", "/plugins/{rest...}"] {
            routes.node.get(pattern, .admin(.cluster, .all).unaudited, plugins)
            routes.node.post(pattern, .admin(.cluster, .all), plugins)
            routes.node.on(.delete, pattern, .admin(.cluster, .all), plugins)
        }
        let write = RouteRights.write(.container, .all, reach: .never)
        routes.node.get("/containers/{id}/checkpoints", write.unaudited, checkpoints)
        routes.node.post("/containers/{id}/checkpoints", write, checkpoints)
        routes.node.on(.delete, "/containers/{id}/checkpoints/{checkpoint}", write, checkpoints)
    }

    private static func unsupported(_ command: String) -> HTTPHandler {
        return { _ in throw HTTPError(.notImplemented, "\(command) is not supported yet") }
    }
}
