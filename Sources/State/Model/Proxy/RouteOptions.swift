/// What the proxy does with the requests of a route besides passing them on. An absent member means the default.
public struct RouteOptions: Codable, Sendable, Equatable {
    /// The protocol between the proxy and the tasks.
    public enum Upstream: String, Codable, Sendable, CaseIterable {
        case http
        /// HTTP/2 without TLS, as gRPC servers speak it.
        case h2c
        /// TLS without a check of the task's certificate.
        case https
    }

    /// A header or a cookie.
    public struct Field: Codable, Sendable, Equatable {
        public var name: String
        public var value: String

        public init(_ name: String, _ value: String) {
            self.name = name
            self.value = value
        }
    }

    /// Requests that one client address may send in a period.
    public struct RateLimit: Codable, Sendable, Equatable {
        public var requests: Int
        public var seconds: Int

        public init(requests: Int, seconds: Int) {
            self.requests = requests
            self.seconds = seconds
        }
    }

    /// An answer that sends the client to the same path elsewhere.
    public struct Redirect: Codable, Sendable, Equatable {
        /// What stands before the path: `https://example.com`. Nil for the same host by HTTPS.
        public var origin: String?
        public var isPermanent: Bool

        public init(to origin: String?, isPermanent: Bool = true) {
            self.origin = origin
            self.isPermanent = isPermanent
        }
    }

    /// Basic authentication (RFC 7617).
    public struct Login: Codable, Sendable, Equatable {
        /// Names with the hashes of their passwords.
        public var users: [Field]
        public var realm: String

        public init(users: [Field], realm: String) {
            self.users = users
            self.realm = realm
        }
    }

    /// The users of the cluster, and the tokens, that a route admits.
    public enum Audience: Codable, Sendable, Equatable {
        /// Those who may read the service.
        case readers
        /// Each entry is the name of a user, `group:NAME` or `token:NAME`.
        case listed([String])
    }

    /// A service that is asked about each request before it goes on.
    public struct ForwardAuth: Codable, Sendable, Equatable {
        /// The parts of the service's URL. `target` is the path with the query.
        public var isSecure: Bool
        public var host: String
        public var port: UInt16?
        public var target: String
        /// The headers of its answer that the request gets, and the cookies that the client gets. A final `*` matches any rest of a name.
        public var copiedHeaders: [String] = []
        public var copiedCookies: [String] = []
        /// The only headers of the request that the service gets; empty for all.
        public var sentHeaders: [String] = []
        /// The host of the internal route to its tasks. The leader sets it.
        public var route: RouteHost?

        public init(isSecure: Bool, host: String, port: UInt16?, target: String) {
            self.isSecure = isSecure
            self.host = host
            self.port = port
            self.target = target
        }
    }

    /// A regular expression that changes the path, or the URL to which the client is redirected.
    public struct Rewrite: Codable, Sendable, Equatable {
        /// The longest path or URL to which the proxy applies an expression.
        public static let textBytes = 2048

        /// It matches the whole text, and has passed the check of `BoundedPattern`.
        public var pattern: String
        /// `\1` stands for the first group.
        public var replacement: String
        /// The status of the redirect; nil changes the path.
        public var status: Int?

        public init(pattern: String, replacement: String, status: Int?) {
            self.pattern = pattern
            self.replacement = replacement
            self.status = status
        }
    }

    /// Cross-origin resource sharing.
    public struct CrossOrigin: Codable, Sendable, Equatable {
        /// `*` stands for all.
        public var origins: [String] = []
        /// The further headers of the answer to a preflight request.
        public var preflightHeaders: [Field] = []
        public var addsVary = false

        public init() {}
    }

    /// The version of the PROXY protocol.
    public enum ProxyProtocol: String, Codable, Sendable, CaseIterable { case v1, v2 }

    /// HAProxy sends a page from one buffer of 32 KB, together with its headers.
    public static let pageBytes = 24 << 10

    public var upstream: Upstream?
    /// The beginning of the path that is removed before the request goes on.
    public var strippedPrefix: String?
    /// The name of the cookie that keeps a client at one task.
    public var stickyCookie: String?
    public var redirect: Redirect?
    /// Headers to set. An empty value removes the header.
    public var requestHeaders: [Field]?
    public var responseHeaders: [Field]?
    public var login: Login?
    /// IPv4 and IPv6 prefixes of the only clients that are admitted.
    public var allowedRanges: [String]?
    public var rateLimit: RateLimit?
    /// The maximum size of a request body, in bytes.
    public var bodyLimit: Int64?
    public var compresses: Bool?
    /// Whether all requests are answered with 503.
    public var isInMaintenance: Bool?
    /// HTML for 502, 503 and 504, and for the time of maintenance.
    public var errorPage: Base64Bytes?
    public var maintenancePage: Base64Bytes?
    /// How long a task may be silent, in seconds.
    public var timeout: Int?
    /// The percentage of the requests that canaries get.
    public var canaryShare: Int?
    /// Requests with this header or cookie go to a canary.
    public var canaryHeader: Field?
    public var canaryCookie: Field?
    public var audience: Audience?
    public var forwardAuth: ForwardAuth?
    /// The paths that need neither of these two.
    public var exemptPaths: [String]?
    /// Whether the cookie of a login, tokens and `Remote-*` headers are removed. The leader sets it for all routes that may get them.
    public var hidesLogin: Bool?
    /// They apply in their order, after `strippedPrefix`.
    public var rewrites: [Rewrite]?
    public var crossOrigin: CrossOrigin?
    /// Tells the task the client's address at the start of each connection.
    public var proxyProtocol: ProxyProtocol?

    public init() {}
}
