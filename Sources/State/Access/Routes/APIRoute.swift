public import HTTP

/// A route of the API with its rights.
public struct APIRoute: Sendable {
    /// The rights that a request needs. Few routes look at the request.
    public typealias Rights = @Sendable (HTTPRequest) -> RouteRights

    public let method: HTTPMethod
    /// As `RouteTable` takes it, without a version.
    public let pattern: String
    public let rights: Rights
    public var handler: HTTPHandler

    /// What may come before each pattern.
    public static let prefixes = ["", "/v{version}"]

    public init(_ method: HTTPMethod, _ pattern: String, rights: @escaping Rights, handler: @escaping HTTPHandler) {
        self.method = method
        self.pattern = pattern
        self.rights = rights
        self.handler = handler
    }
}

extension Router {
    /// A router that calls the handlers without checking rights: for callers that another node has admitted.
    public init(unchecked routes: [APIRoute]) {
        self.init(prefixes: APIRoute.prefixes)
        for route in routes { on(route.method, route.pattern, route.handler) }
    }
}
