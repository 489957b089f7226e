public import Platform

/// The users' settings of the proxy. An absent member means the default; in an update, it means no change.
public struct ProxySettings: Codable, Sendable, Equatable {
    /// How an authority checks that the cluster has a name (RFC 8555, 8.3 and 8.4).
    public enum Challenge: String, Codable, Sendable, CaseIterable { case http, dns }

    public static let letsEncrypt = "https://acme-v02.api.letsencrypt.org/directory"

    public var httpPort: UInt16?
    public var httpsPort: UInt16?
    /// Choose the nodes that run the proxy.
    public var constraints: [String]?
    public var readsTraefikLabels: Bool?
    /// Prefixes of load balancers whose `X-Forwarded-*` headers are believed.
    public var trustedRanges: [String]?
    /// Prefixes of load balancers that begin each connection with the PROXY protocol.
    public var proxyProtocolRanges: [String]?
    /// The host name under which the proxies serve the dashboard, and the prefixes of those who may visit it.
    public var dashboardHost: String?
    public var dashboardRanges: [String]?
    /// An IP address that one node with a proxy holds.
    public var floatingAddress: String?
    /// A program on the nodes with a proxy that moves that address at the provider.
    public var floatingCommand: String?

    /// The URL of the ACME directory.
    public var directory: String?
    /// Whether the user has accepted the terms of that directory.
    public var acceptsTerms: Bool?
    public var email: String?
    /// Roots in PEM that the directory's own certificate may come from, besides those of the system.
    public var directoryRoots: String?
    /// External account binding (RFC 8555, 7.3.4). The key is in Base64url, and is never shown.
    public var bindingID: String?
    public var bindingKey: String?
    /// The challenge type for host names. Wildcards always use DNS.
    public var challenge: Challenge?
    /// `HOST:PORT` of a name server that takes updates (RFC 2136).
    public var dnsServer: String?
    /// `ALGORITHM:NAME:SECRET` (RFC 8945). It is never shown.
    public var dnsKey: String?
    /// A program on all managers that sets and removes the record instead.
    public var dnsCommand: String?
    /// Seconds between setting the record and its check.
    public var dnsDelay: Int?

    public init() {}

    public var directoryURL: String { directory ?? Self.letsEncrypt }

    /// `https://cluster.example.com/`; nil if the dashboard has no host name.
    public var dashboardURL: String? {
        dashboardHost.flatMap { RouteHost($0) }.map { listeners.origin(of: $0.text, isSecure: true) + "/" }
    }

    /// Whether DNS records can be set.
    public var hasDNS: Bool { dnsServer != nil || dnsCommand != nil }

    /// The part that nodes get.
    public var listeners: ProxyListeners {
        ProxyListeners(
            httpPort: httpPort ?? 80, httpsPort: httpsPort ?? 443, trustedRanges: trustedRanges ?? [],
            proxyProtocolRanges: proxyProtocolRanges ?? [])
    }

    enum CodingKeys: String, CodingKey {
        case httpPort = "HTTPPort"
        case httpsPort = "HTTPSPort"
        case constraints = "Constraints"
        case readsTraefikLabels = "TraefikLabels"
        case trustedRanges = "TrustedRanges"
        case proxyProtocolRanges = "ProxyProtocolRanges"
        case dashboardHost = "DashboardHost"
        case dashboardRanges = "DashboardRanges"
        case floatingAddress = "FloatingAddress"
        case floatingCommand = "FloatingCommand"
        case directory = "Directory"
        case acceptsTerms = "AcceptTerms"
        case email = "Email"
        case directoryRoots = "DirectoryRoots"
        case bindingID = "BindingID"
        case bindingKey = "BindingKey"
        case challenge = "Challenge"
        case dnsServer = "DNSServer"
        case dnsKey = "DNSKey"
        case dnsCommand = "DNSCommand"
        case dnsDelay = "DNSDelay"
    }
}

/// The proxy's settings and the keys that stay on the managers. A cluster has at most one.
public struct ProxyConfiguration: ClusterObject {
    /// An account at an ACME directory.
    public struct Account: Codable, Sendable, Equatable {
        public var directory: String
        public var url: String
        /// PEM.
        public var key: Base64Bytes

        public init(directory: String, url: String, key: Base64Bytes) {
            self.directory = directory
            self.url = url
            self.key = key
        }
    }

    public static let table = "proxy"
    public static let onlyID = "proxy"

    public var id = Self.onlyID
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    public var settings = ProxySettings()
    public var account: Account?
    /// The root and the key of the authority for local names, in PEM; nil until it is needed.
    public var localAuthority: Base64Bytes?
    /// True once a stack has got a webhook. The dashboard's host has a route for them from then on.
    public var takesWebhooks: Bool?

    public var name: String? { nil }

    public init(createdAt: Timestamp) {
        self.createdAt = createdAt
        updatedAt = createdAt
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case settings = "Settings"
        case account = "Account"
        case localAuthority = "LocalAuthority"
        case takesWebhooks = "TakesWebhooks"
    }
}
