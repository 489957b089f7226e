public import Platform

/// The OpenID provider with which people log in. A cluster has at most one.
public struct LoginProvider: ClusterObject {
    /// Gives a role to the people whom it matches.
    public struct Rule: Codable, Sendable, Equatable {
        /// What `value` is compared with.
        public enum Kind: String, Codable, Sendable, CaseIterable { case group, domain, email }

        public var kind: Kind
        public var value: String
        public var role: Role

        public init(_ kind: Kind, _ value: String, role: Role) {
            self.kind = kind
            self.value = value
            self.role = role
        }

        /// Whether it gives its role to this user of the provider.
        public func matches(_ user: User) -> Bool {
            switch kind {
            case .group: user.groups.contains { $0.hasSameBytes(as: value) }
            case .domain: user.domain?.hasSameBytes(as: value.lowercased()) == true
            case .email: user.email?.hasSameBytes(as: value.lowercased()) == true
            }
        }

        enum CodingKeys: String, CodingKey {
            case kind = "Kind"
            case value = "Value"
            case role = "Role"
        }
    }

    /// In an update, an absent member means no change, and an empty one the default.
    public struct Settings: Codable, Sendable, Equatable {
        public var issuer: String?
        public var clientID: String?
        /// It is never shown.
        public var clientSecret: String?
        /// The name on the button of the login page.
        public var title: String?
        /// The scopes to ask for besides `openid`, `email` and `profile`.
        public var scopes: [String]?
        public var groupsClaim: String?
        /// Roots in PEM that the provider's certificate may come from, besides those of the system.
        public var roots: String?
        public var rules: [Rule]?

        public init() {}

        /// The roles of a user of the provider. Without any, the user cannot log in.
        public func roles(of user: User) -> [Role] {
            var seen: Set<Role> = []
            return (rules ?? []).filter { $0.matches(user) }.map(\.role).filter { seen.insert($0).inserted }
        }

        enum CodingKeys: String, CodingKey {
            case issuer = "Issuer"
            case clientID = "ClientID"
            case clientSecret = "ClientSecret"
            case title = "Title"
            case scopes = "Scopes"
            case groupsClaim = "GroupsClaim"
            case roots = "Roots"
            case rules = "Rules"
        }
    }

    /// The answer of `/cluster/login-provider`.
    public struct Detail: Codable, Sendable, Equatable {
        /// Without the client's secret; nil if there is no provider.
        public var settings: Settings?
        /// The address to register at the provider; nil if the dashboard has no host name.
        public var redirectURI: String?
        public var warnings: [String] = []

        public init() {}

        enum CodingKeys: String, CodingKey {
            case settings = "Settings"
            case redirectURI = "RedirectURI"
            case warnings = "Warnings"
        }
    }

    public static let table = "login-provider"
    public static let onlyID = "provider"

    public var id = Self.onlyID
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    public var settings: Settings

    public var name: String? { nil }

    public init(_ settings: Settings, createdAt: Timestamp) {
        self.settings = settings
        self.createdAt = createdAt
        updatedAt = createdAt
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case settings = "Settings"
    }
}
