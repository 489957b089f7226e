/// Answers a request. What it throws becomes an error answer (`HTTPError`, `HTTPErrorConvertible`, else 500).
public typealias HTTPHandler = nonisolated(nonsending) @Sendable (HTTPRequest) async throws -> HTTPResponse

/// Calls the handler for a method and path. `RouteTable` describes the patterns.
public struct Router: Sendable {
    private struct Route: Sendable {
        let handler: HTTPHandler
    }

    private var table: RouteTable<Route>

    /// - Parameter prefixes: each pattern is registered behind each of these, for instance `["", "/v{version}"]`.
    public init(prefixes: [String] = [""]) { table = RouteTable(prefixes: prefixes) }

    /// Registers a route. The same method and pattern twice is a programmer's error.
    public mutating func on(_ method: HTTPMethod, _ pattern: String, _ handler: @escaping HTTPHandler) {
        table.add(method, pattern, Route(handler: handler))
    }

    /// Answers GET on a pattern; see `on`.
    public mutating func get(_ pattern: String, _ handler: @escaping HTTPHandler) { on(.get, pattern, handler) }
    /// Answers HEAD on a pattern; see `on`.
    public mutating func head(_ pattern: String, _ handler: @escaping HTTPHandler) { on(.head, pattern, handler) }
    /// Answers POST on a pattern; see `on`.
    public mutating func post(_ pattern: String, _ handler: @escaping HTTPHandler) { on(.post, pattern, handler) }
    /// Answers PUT on a pattern; see `on`.
    public mutating func put(_ pattern: String, _ handler: @escaping HTTPHandler) { on(.put, pattern, handler) }
    /// Answers DELETE on a pattern; see `on`.
    public mutating func delete(_ pattern: String, _ handler: @escaping HTTPHandler) { on(.delete, pattern, handler) }

    /// Registers a route that changes something; see `on` and `uncancelled`.
    public mutating func change(_ method: HTTPMethod, _ pattern: String, _ handler: @escaping HTTPHandler) {
        on(method, pattern, Self.uncancelled(handler))
    }

    /// A handler that runs to its end. A client that leaves cancels its request, but must not cancel half of a change: a
    /// container that is to be restarted would stay stopped.
    public static func uncancelled(_ handler: @escaping HTTPHandler) -> HTTPHandler {
        return { request in
            // Not structured for that very reason. Such handlers have limits for all that they wait for.
            try await Task { try await handler(request) }.value
        }
    }

    /// Whether a route matches the request's method and path.
    public func serves(_ request: HTTPRequest) -> Bool { (try? table.match(request)) != nil }

    /// Calls the handler of the matching route.
    ///
    /// - Throws: what `RouteTable.match` and the handler throw.
    public nonisolated(nonsending) func respond(to request: HTTPRequest) async throws -> HTTPResponse {
        let match = try table.match(request)
        return try await match.respond(to: request, with: match.value.handler)
    }
}
