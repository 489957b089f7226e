import Access
import HTTP

/// All routes that a node serves, each with its rights and with the handler that this node calls.
struct RouteList {
    private(set) var all: [APIRoute]

    init(_ routes: [APIRoute]) { all = routes }

    /// Replaces the handler of a route; its rights stay. For routes of other nodes in which the node that is asked takes part.
    mutating func intercept(_ method: HTTPMethod, _ pattern: String, _ handler: @escaping HTTPHandler) {
        all[index(method, pattern)].handler = handler
    }

    /// The route that was registered with this method and pattern.
    func route(_ method: HTTPMethod, _ pattern: String) -> APIRoute { all[index(method, pattern)] }

    private func index(_ method: HTTPMethod, _ pattern: String) -> Int {
        guard let index = all.firstIndex(where: { $0.method == method && $0.pattern == pattern }) else {
            preconditionFailure("\(method) \(pattern) is not registered")
        }
        return index
    }
}
