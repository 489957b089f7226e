public import Platform

/// A login to the dashboard with an access token. It is stored with the token, so that every manager knows it and it ends with the token.
public struct TokenSession: Codable, Sendable, Equatable {
    /// The body of the requests that open and end a session, and the answer to the first.
    public struct Proof: Codable, Sendable {
        /// The token, or the session's own secret in the form of a token.
        public var secret: String

        public init(secret: String) { self.secret = secret }

        enum CodingKeys: String, CodingKey { case secret = "Secret" }
    }

    /// SHA-256 of the secret, hexadecimal.
    public var hash: String
    public var expiresAt: Timestamp

    public init(hash: String, expiresAt: Timestamp) { (self.hash, self.expiresAt) = (hash, expiresAt) }

    enum CodingKeys: String, CodingKey {
        case hash = "Hash"
        case expiresAt = "ExpiresAt"
    }
}
