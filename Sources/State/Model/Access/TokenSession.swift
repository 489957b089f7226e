public import Platform

/// A login of a user, or with an access token. It is stored with the token, so that every manager knows it and it ends with the token.
public struct TokenSession: Codable, Sendable, Equatable {
    /// The body of the requests that open and end a session, and the answer to the first.
    public struct Proof: Codable, Sendable {
        /// The token, or the session's own secret in the form of a token.
        public var secret: String

        public init(secret: String) { self.secret = secret }

        enum CodingKeys: String, CodingKey { case secret = "Secret" }
    }

    /// The cookie that the session's browser has for a host whose routes need a login.
    public struct Visit: Codable, Sendable, Equatable {
        public var host: RouteHost
        /// SHA-256 of the cookie's value, hexadecimal.
        public var hash: String

        public init(host: RouteHost, hash: String) {
            self.host = host
            self.hash = hash
        }

        enum CodingKeys: String, CodingKey {
            case host = "Host"
            case hash = "Hash"
        }
    }

    /// SHA-256 of the secret, hexadecimal.
    public var hash: String
    public var expiresAt: Timestamp
    /// True for a session of `clusterctl user login`. Its secret works wherever a token does, and not in the dashboard.
    public var isForTerminal: Bool?
    /// The oldest first.
    public var visits: [Visit]?

    public init(hash: String, expiresAt: Timestamp) { (self.hash, self.expiresAt) = (hash, expiresAt) }

    enum CodingKeys: String, CodingKey {
        case hash = "Hash"
        case expiresAt = "ExpiresAt"
        case isForTerminal = "Terminal"
        case visits = "Visits"
    }
}
