import HTTP
import Model
import Platform
import Synchronization

/// This node's connections to the image services of the leader and of other nodes.
final class ImageLinks: ImageNodes {
    private enum Limits {
        /// Nodes whose connections are kept for the next blob.
        static let nodes = 64
        /// From a request to the beginning of a node's answer. The leader may take longer: it has nodes wait for their turn.
        static let answer: Duration = .seconds(20)
        /// Between two checks that the manager that is to answer still leads.
        static let leaderWatch: Duration = .milliseconds(100)
    }

    /// How other nodes are reached, and the leader is found.
    struct Route: Sendable {
        let dial: @Sendable (ManagerEndpoint) async throws -> any ByteStream
        /// The leader that has registered this node; nil while there is none.
        let find: @Sendable () async -> ManagerEndpoint?
    }

    private struct State {
        /// While this node is a member.
        var route: Route?
        var leader: (endpoint: ManagerEndpoint, client: HTTPClient)?
        var nodes: [ManagerEndpoint: HTTPClient] = [:]
    }

    private let loop: EventLoop
    private let state = Mutex(State())

    init(loop: EventLoop) { self.loop = loop }

    /// The node has become a member of a cluster.
    func connect(_ route: Route) {
        state.withLock { $0 = State(route: route) }
    }

    var isConnected: Bool { state.withLock { $0.route != nil } }

    /// Whether a leader has this node registered.
    func hasLeader() async -> Bool { await state.withLock { $0.route }?.find() != nil }

    /// See `ImageNodes`.
    func askLeader(_ request: HTTPRequest) async throws -> HTTPResponse {
        let noLeader = HTTPError(.serviceUnavailable, "this node is not connected to the cluster's leader")
        guard let route = state.withLock({ $0.route }), let endpoint = await route.find() else {
            throw noLeader
        }
        let leader = state.withLock { state in
            if let known = state.leader, known.endpoint == endpoint { return known.client }
            let client = client(of: endpoint, over: route, HTTPClientLimits())
            state.leader = (endpoint, client)
            return client
        }
        // The connection to a leader that is cut off stays open for minutes.
        return try await withLimit(orThrow: noLeader) {
            try await leader.send(request)
        } until: { [time = loop.time] in
            repeat { try await time.pause(for: Limits.leaderWatch) } while await route.find() == endpoint
        }
    }

    /// See `ImageNodes`.
    func node(_ id: String, at address: String) throws -> HTTPClient {
        let endpoint = ManagerEndpoint(nodeID: id, address: address)
        return try state.withLock { state throws(HTTPError) in
            if let known = state.nodes[endpoint] { return known }
            guard let route = state.route else {
                throw HTTPError(.serviceUnavailable, "this node is in no cluster")
            }
            // What is under way with another node goes on.
            if state.nodes.count >= Limits.nodes { state.nodes = [:] }
            var limits = HTTPClientLimits()
            limits.responseTimeout = Limits.answer
            let client = client(of: endpoint, over: route, limits)
            state.nodes[endpoint] = client
            return client
        }
    }

    private func client(of node: ManagerEndpoint, over route: Route, _ limits: HTTPClientLimits) -> HTTPClient {
        HTTPClient(host: node.nodeID, name: "node \(node.nodeID) at \(node.address)", loop: loop, limits: limits) {
            try await route.dial(node)
        }
    }
}
