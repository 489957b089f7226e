public import HTTP

/// The routes whose handlers run on any node, grouped by the node that answers. The leader's routes are in `LeaderRoutes`.
public struct APIRoutes: Sendable {
    /// Routes that the same node answers.
    public struct Group: Sendable {
        public private(set) var all: [APIRoute] = []

        /// Adds a route.
        public mutating func on(
            _ method: HTTPMethod, _ pattern: String, _ rights: RouteRights, _ handler: @escaping HTTPHandler
        ) {
            all.append(APIRoute(method, pattern, rights: { _ in rights }, handler: handler))
        }

        /// Adds a route for GET, which also answers HEAD.
        public mutating func get(_ pattern: String, _ rights: RouteRights, _ handler: @escaping HTTPHandler) {
            on(.get, pattern, rights, handler)
        }

        /// Adds a route for POST. Its handler is cancelled when the client leaves.
        public mutating func post(_ pattern: String, _ rights: RouteRights, _ handler: @escaping HTTPHandler) {
            on(.post, pattern, rights, handler)
        }

        /// Adds a route whose handler runs to its end when the client leaves; see `Router.uncancelled`.
        public mutating func change(
            _ method: HTTPMethod, _ pattern: String, _ rights: RouteRights, _ handler: @escaping HTTPHandler
        ) {
            on(method, pattern, rights, Router.uncancelled(handler))
        }
    }

    /// Answered by the node that is asked.
    public var node = Group()
    /// Answered by the node that has the container of the capture `id`, or the command of the capture `exec`. A manager forwards the
    /// call for a task on another node, and the leader checks labels on the way.
    public var container = Group()

    /// The routes of both groups.
    public var all: [APIRoute] { node.all + container.all }

    /// The routes that `register` adds.
    public init(_ register: (inout APIRoutes) -> Void) { register(&self) }
}
