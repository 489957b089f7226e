import Platform

/// A host name and a path whose requests the proxy sends to the tasks of a service.
public struct WebRoute: Codable, Sendable, Equatable {
    /// How visitors connect.
    public enum TLS: String, Codable, Sendable, CaseIterable {
        /// The route is served by HTTPS. HTTP requests are redirected.
        case required
        /// The route is served by HTTPS and HTTP.
        case optional
        /// The route is served by HTTP only.
        case off
        /// The task terminates TLS. The proxy reads only the server name.
        case passthrough
    }

    /// How the path of a request is compared with `path`.
    public enum Match: String, Codable, Sendable {
        /// `/api` matches `/api` and `/api/x`.
        case segments
        /// `/api` also matches `/apix`.
        case prefix
        case exact
    }

    public var host: RouteHost
    /// Empty for all paths. Otherwise it begins with a slash, and has only the characters of `isPathByte`.
    public var path: String
    public var match = Match.segments
    /// The port of the tasks; nil for the only one that their image exposes.
    public var port: UInt16?
    public var tls = TLS.required
    public var options = RouteOptions()
    public var files = RouteFiles()
    /// Why its requests are answered with 503. It keeps its place, so that they do not reach a route with less protection.
    public var problem: String?

    public init(host: RouteHost, path: String = "", port: UInt16? = nil) {
        self.host = host
        self.path = path
        self.port = port
    }

    /// A route for all connections to a further port of the proxy.
    public init(tcpPort: UInt16, port: UInt16) {
        self.init(host: .hidden("\(tcpPort)"), port: port)
        tls = .passthrough
    }

    /// The route by which the proxy asks a service about the requests of other routes.
    public init(checking route: WebRoute, serviceID: String, upstream: RouteOptions.Upstream?) {
        self.init(host: .hidden("\(serviceID).\(route.port ?? 0).\((upstream ?? .http).rawValue)"), port: route.port)
        tls = .off
        options.upstream = upstream
    }

    /// The proxy's port of a route for TCP; nil for other routes.
    public var tcpPort: UInt16? {
        tls == .passthrough && host.isHidden ? UInt16(host.text.cut(byte: ".").before) : nil
    }

    /// Host and path, which only one service can have: `shop.example.com/api`. A prefix ends with `*`, an exact path with `$`.
    /// A route for TCP has `2222/tcp`.
    public var place: String {
        tcpPort.map { "\($0)/tcp" } ?? host.text + path + (match == .prefix ? "*" : match == .exact ? "$" : "")
    }

    /// The beginning of `PATH/?` for all requests that it matches. That text has no other question mark.
    public var key: String { path + (match == .exact ? "/?" : match == .segments ? "/" : "") }

    /// Unique among the routes of a cluster. A service may have one route for HTTP and one for HTTPS in the same place.
    public var id: String { tls == .off ? "http://\(place)" : place }

    /// Whether any request goes to a task.
    public var reachesTasks: Bool { problem == nil && options.redirect == nil }

    /// The options that keep strangers out, by the names of their labels.
    public var protections: [String] {
        let all = [
            ("login", options.audience != nil), ("forward-auth", options.forwardAuth != nil),
            ("auth", options.login != nil || files.users != nil), ("allow", options.allowedRanges != nil),
        ]
        return all.filter(\.1).map(\.0)
    }

    /// Whether the proxy needs a certificate for the host.
    public var needsCertificate: Bool { tls == .required || tls == .optional }

    /// Whether a character may be part of a route's path. None of them has a meaning for HAProxy.
    public static func isPathByte(_ byte: UInt8) -> Bool { byte.isAlphanumeric || "-._~/@+=".utf8.contains(byte) }
}

/// The secrets and configs that a route uses, by name. Only the leader reads them.
public struct RouteFiles: Codable, Sendable, Equatable {
    /// Secrets that together hold a certificate chain and its key, in PEM.
    public var certificate: [String]?
    /// A secret with lines as `htpasswd` writes them.
    public var users: String?
    /// Configs with HTML.
    public var errorPage: String?
    public var maintenancePage: String?

    public init() {}

    public var secrets: [String] { (certificate ?? []) + [users].compactMap(\.self) }
    public var configs: [String] { [errorPage, maintenancePage].compactMap(\.self) }
}
