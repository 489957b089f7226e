import Access
import ControlAPI
import HTTP
import Manager
import Model

/// Requests about containers of tasks, as the leader answers them: it finds the task and its node, and hands the request on.
struct TaskContainerCalls: Sendable {
    let manager: Manager
    let connections: NodeConnections

    private enum Limits {
        /// From the manager that was asked to the leader, and from there to the node.
        static let hops = 2
    }

    private static let forbidden = HTTPError(
        .forbidden, "Permission denied: access to the container was revoked or has expired")

    /// Adds the container routes to those of the cluster's state.
    func register(_ routes: [APIRoute], in router: inout Router) {
        for route in routes { router.on(route.method, route.pattern) { try await respond(to: $0, route) } }
    }

    private func respond(to given: HTTPRequest, _ route: APIRoute) async throws -> HTTPResponse {
        var request = given
        let call = try ContainerCall(request)
        let tokenID = request.headers[AccessToken.callerField]
        var access = route.rights(request).need?.access ?? .admin
        if tokenID != nil, route.pattern == "/containers/{id}/exec", try await Self.isPrivileged(&request) {
            access = .admin
        }
        let container = try manager.container(
            call.reference, for: access, tokenID: tokenID, byAlias: request.method != .delete)
        var onward = HTTPRequest(
            request.method, call.target(naming: container.id), headers: request.headers,
            body: request.body)
        // The token is checked here. The node trusts managers, and applies the request's `ReachLimit`.
        onward.headers[AccessToken.callerField] = nil
        // Over an idle connection a node that is gone would be noticed late.
        try await manager.waitForNode(of: container)
        let client = connections.client(of: container.nodeID, name: container.nodeName)
        let response = try await HTTPProxy.forward(onward, to: client, maximumHops: Limits.hops)
        guard let tokenID else { return response }
        let needed = access
        return response.held { body in
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try await body() }
                group.addTask {
                    await manager.untilUnreachable(container, for: needed, tokenID: tokenID)
                    throw Self.forbidden
                }
                defer { group.cancelAll() }
                try await group.next()
            }
        }
    }

    private struct CommandRequest: Decodable {
        let isPrivileged: Bool?

        enum CodingKeys: String, CodingKey { case isPrivileged = "Privileged" }
    }

    /// Whether a command is to have all rights on the node; the request's body is whole then.
    private static func isPrivileged(_ request: inout HTTPRequest) async throws -> Bool {
        let bytes = try await request.body.collect(upTo: HTTPJSON.defaultLimit)
        request.body = HTTPBody(bytes)
        return try RequestJSON.peek(CommandRequest.self, into: bytes).isPrivileged == true
    }
}
