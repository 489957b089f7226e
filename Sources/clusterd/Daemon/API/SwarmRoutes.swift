import Access
import HTTP
import Model

/// Making, joining and leaving a cluster: what concerns this node, whatever its role
/// (Engine API `/swarm/init`, `/swarm/join`, `/swarm/leave`; `/swarm/reconnect` is an addition).
struct SwarmRoutes: Sendable {
    let node: LocalNode

    func register(in routes: inout APIRoutes) {
        routes.node.change(.post, "/swarm/init", .admin(.cluster, .all)) { request in
            let body = try await request.decode(SwarmInitRequest.self)
            return try .json(await node.initialize(body))
        }
        routes.node.change(.post, "/swarm/join", .admin(.cluster, .all)) { request in
            let body = try await request.decode(SwarmJoinRequest.self)
            try await node.join(body)
            return HTTPResponse(.ok)
        }
        routes.node.post("/swarm/reconnect", .admin(.cluster, .all)) { request in
            let body = try await request.decode(SwarmReconnectRequest.self)
            try await node.reconnect(to: body.remoteAddresses)
            return HTTPResponse(.ok)
        }
        routes.node.change(.post, "/swarm/leave", .admin(.cluster, .all)) { request in
            let force = request.query.flag("force")
            try await node.leave(force: force)
            return HTTPResponse(.ok)
        }
        routes.node.change(.post, "/swarm/unlock", .admin(.cluster, .all)) { request in
            let key = try await request.decode(SwarmUnlockKey.self)
            try await node.unlock(key.unlockKey)
            return HTTPResponse(.ok)
        }
    }
}
