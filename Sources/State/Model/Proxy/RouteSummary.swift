public import Platform

/// The answer to `GET /cluster/routes`.
public struct RouteListing: Codable, Sendable, Equatable {
    public var routes: [RouteSummary]
    /// What needs a person: routes that are not served, certificates that fail, proxies that do not run.
    public var warnings: [String]
    /// The addresses that the hosts must have in DNS; nil if all hosts are local names.
    public var addresses: [String]?

    public init(routes: [RouteSummary], warnings: [String]) {
        self.routes = routes
        self.warnings = warnings
    }

    enum CodingKeys: String, CodingKey {
        case routes = "Routes"
        case warnings = "Warnings"
        case addresses = "Addresses"
    }
}

/// A route as users see it.
public struct RouteSummary: Codable, Sendable, Equatable {
    /// The certificate of a route's host.
    public struct Certificate: Codable, Sendable, Equatable {
        /// `cluster`, `secret NAME`, or the host of the ACME directory.
        public var issuer: String
        /// Nil while there is none.
        public var expiresAt: Timestamp?
        /// Why it is missing or is not renewed.
        public var problem: String?
        /// When a failed order is repeated; nil if `problem` is not about one.
        public var nextAttemptAt: Timestamp?

        public init(issuer: String, expiresAt: Timestamp? = nil, problem: String? = nil) {
            self.issuer = issuer
            self.expiresAt = expiresAt
            self.problem = problem
        }

        enum CodingKeys: String, CodingKey {
            case issuer = "Issuer"
            case expiresAt = "ExpiresAt"
            case nextAttemptAt = "NextAttemptAt"
            case problem = "Problem"
        }
    }

    /// See `WebRoute.id`.
    public var id: String
    public var url: String
    public var tls: WebRoute.TLS
    public var serviceID: String
    public var service: String
    /// The tasks that get its requests: `web.1:8000`.
    public var tasks: [String] = []
    /// Where it sends clients instead.
    public var redirect: String?
    public var isInMaintenance = false
    /// The options that keep strangers out, as `WebRoute.protections` names them; nil for an open route.
    public var protections: [String]?
    /// True if its next request wakes its stack.
    public var isAsleep: Bool?
    /// True if its requests wait for the first task after a sleep.
    public var isWaking: Bool?
    public var certificate: Certificate?
    /// Why it is not served.
    public var problem: String?

    public init(id: String, url: String, tls: WebRoute.TLS, serviceID: String, service: String) {
        self.id = id
        self.url = url
        self.tls = tls
        self.serviceID = serviceID
        self.service = service
    }

    enum CodingKeys: String, CodingKey {
        case id = "Route"
        case url = "URL"
        case tls = "TLS"
        case serviceID = "ServiceID"
        case service = "Service"
        case tasks = "Tasks"
        case redirect = "Redirect"
        case isInMaintenance = "Maintenance"
        case protections = "Protections"
        case isAsleep = "Asleep"
        case isWaking = "Waking"
        case certificate = "Certificate"
        case problem = "Problem"
    }
}

/// The answer to `GET /cluster/proxy`.
public struct ProxyDetail: Codable, Sendable, Equatable {
    /// Without keys.
    public var settings: ProxySettings
    /// The names of the nodes on which it runs.
    public var nodes: [String]
    /// The root for local names in PEM; nil before the first route with such a name.
    public var localRoot: String?
    /// The name of the node that holds the floating address; nil if none does.
    public var floatingNode: String?

    public init(settings: ProxySettings, nodes: [String], localRoot: String?) {
        self.settings = settings
        self.nodes = nodes
        self.localRoot = localRoot
    }

    enum CodingKeys: String, CodingKey {
        case settings = "Settings"
        case nodes = "Nodes"
        case localRoot = "LocalRoot"
        case floatingNode = "FloatingNode"
    }
}

/// One request in the proxy's access log, and one line of `GET /cluster/routes/logs`.
public struct RequestRecord: Codable, Sendable, Equatable {
    /// When the request began.
    public var time: Timestamp
    public var node = ""
    /// Empty if no route matched.
    public var serviceID = ""
    public var service = ""
    /// Nil if the proxy answered itself.
    public var task: String?
    public var client = ""
    public var method = ""
    public var host = ""
    /// Without the query, which may hold secrets.
    public var path = ""
    /// Nil without an answer, and with TLS passthrough.
    public var status: Int?
    public var bytes: Int64 = 0
    public var milliseconds: Int64 = 0
    /// Why the proxy has answered with an error in the task's place.
    public var cause: String?

    public init(time: Timestamp) { self.time = time }

    enum CodingKeys: String, CodingKey {
        case time = "Time"
        case node = "Node"
        case serviceID = "ServiceID"
        case service = "Service"
        case task = "Task"
        case client = "Client"
        case method = "Method"
        case host = "Host"
        case path = "Path"
        case status = "Status"
        case bytes = "Bytes"
        case milliseconds = "Milliseconds"
        case cause = "Cause"
    }
}
