import Access
import HTTP
import Model

/// The data keys of the manager that is asked (docs/design/identity.md): `GET /swarm/data-key`, `POST /swarm/data-key/rotate`.
struct DataKeyRoutes: Sendable {
    let node: LocalNode

    func register(in routes: inout APIRoutes) {
        routes.node.get("/swarm/data-key", .admin(.cluster, .all).unaudited) { _ in
            try .json(await node.managerRole().dataKeys)
        }
        routes.node.change(.post, "/swarm/data-key/rotate", .admin(.cluster, .all)) { _ in
            try .json(await node.managerRole().rotateDataKey())
        }
    }
}
