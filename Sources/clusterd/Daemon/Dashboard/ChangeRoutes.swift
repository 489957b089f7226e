import Access
import ControlAPI
import HTTP
import Manager
import Model

/// `GET /cluster/changes`. Each manager answers from its own copy of the state, so the stream goes on during an election and without
/// a quorum.
struct ChangeRoutes: Sendable {
    let node: LocalNode
    private let reachability: ManagerReachability

    init(node: LocalNode) {
        self.node = node
        reachability = ManagerReachability(time: node.time)
    }

    func register(in routes: inout APIRoutes) {
        // Open to all callers, because the stream checks the rights to each object.
        routes.node.get("/cluster/changes", .open) { request in
            // Throws the usual errors of a node that is no manager.
            _ = try await node.clusterAuthority()
            let role = try await node.managerRole()
            let stream = ChangeStream(store: role.store, time: node.time) {
                guard await !role.isStopped else { return nil }
                return await reachability.completing(await role.manager.managerStatuses(), by: await role.authority())
            }
            return try stream.response(to: request)
        }
    }
}
