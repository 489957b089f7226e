import Access
import Agent
import Engine
import HTTP
import Model

/// Decides who answers a request about a container: this node where it has the container, else the leader, which knows where every
/// task is.
struct ContainerForwarding: Sendable {
    let node: LocalNode
    private let cluster: ClusterForwarding

    private enum Limits {
        /// For a leader. The container may exist nowhere, and docker asks for images and networks by the same call.
        static let leaderWait: Duration = .seconds(2)
    }

    private struct NoLeader: Error {}

    init(node: LocalNode) {
        self.node = node
        cluster = ClusterForwarding(noLeader: NoLeader(), leaderWait: Limits.leaderWait, time: node.time) {
            try await node.clusterAuthority()
        }
    }

    /// The route with a handler that asks the leader about containers of other nodes.
    func forwarded(_ route: APIRoute) -> APIRoute {
        APIRoute(route.method, route.pattern, rights: route.rights) { request in
            if let answer = try await leadersAnswer(to: request, route.rights(request)) { return answer }
            return try await route.handler(request)
        }
    }

    /// Nil if this node is to answer.
    private func leadersAnswer(to request: HTTPRequest, _ rights: RouteRights) async throws -> HTTPResponse? {
        let call = try ContainerCall(request)
        // A manager has looked at its own containers.
        if request.peer.nodeID != nil { return try await cluster.respond(to: request) }
        if !isBoundToLabels(request, rights) {
            do {
                _ = try await node.agent.engine.containers.find(call.reference, byAlias: request.method != .delete)
                return nil
            } catch let error as EngineError where error.code == .notFound {
                guard await node.isManager else { return nil }
            }
        }
        do { return try await cluster.respond(to: request) } catch is NoLeader {
            throw HTTPError(
                .notFound,
                "No such container: \(call.reference.prefix(200)). Only this node was searched, because the cluster has no "
                    + "leader at the moment")
        }
    }

    /// Only the leader can hold a caller to the labels of services.
    private func isBoundToLabels(_ request: HTTPRequest, _ rights: RouteRights) -> Bool {
        guard let id = request.headers[AccessToken.callerField] else { return false }
        guard let policy = node.discovery.tokens?.tokens[id]?.policy, let need = rights.need else {
            return true
        }
        return !policy.allows(need.access, need.kind)
    }
}
