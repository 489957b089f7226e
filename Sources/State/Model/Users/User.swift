public import Platform

/// A person who logs in. The rights and the sessions are in the `AccessToken` with the same ID, so that every check of tokens
/// applies to users too.
public struct User: ClusterObject {
    /// A password as scrypt has hashed it.
    public struct Password: Codable, Sendable, Equatable {
        /// scrypt's N is 2 to this power.
        public var cost: Int
        public var salt: Base64Bytes
        public var hash: Base64Bytes

        public init(cost: Int, salt: [UInt8], hash: [UInt8]) {
            self.cost = cost
            self.salt = Base64Bytes(salt)
            self.hash = Base64Bytes(hash)
        }
    }

    /// The key of an authenticator app (RFC 6238).
    public struct SecondFactor: Codable, Sendable, Equatable {
        public var key: Base64Bytes
        /// The time step of the last code that was accepted. No code works twice.
        public var lastStep: Int64

        public init(key: [UInt8], lastStep: Int64) {
            self.key = Base64Bytes(key)
            self.lastStep = lastStep
        }
    }

    /// The link with which the person sets a password.
    public struct Invitation: Codable, Sendable, Equatable {
        /// SHA-256 of its secret, hexadecimal.
        public var hash: String
        public var expiresAt: Timestamp

        public init(hash: String, expiresAt: Timestamp) {
            self.hash = hash
            self.expiresAt = expiresAt
        }
    }

    public static let table = "user"

    public var id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    /// The mail address for a user of the provider. Other names have no `@`.
    public var userName: String
    public var email: String?
    public var groups: [String] = []
    /// The OpenID provider's issuer, a space, and the person's ID there; nil for a user with a password.
    public var subject: String?
    /// The mail domain for which the provider has vouched.
    public var domain: String?
    public var password: Password?
    public var secondFactor: SecondFactor?
    public var invitation: Invitation?
    /// The hashes of the secrets by which browsers show that they have logged in before, the oldest first.
    public var browsers: [String] = []
    public var isDisabled = false
    public var lastLoginAt: Timestamp?

    public var name: String? { userName }

    public init(id: String, createdAt: Timestamp, name: String) {
        self.id = id
        self.createdAt = createdAt
        updatedAt = createdAt
        userName = name
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case userName = "Name"
        case email = "Email"
        case groups = "Groups"
        case subject = "Subject"
        case domain = "Domain"
        case password = "Password"
        case secondFactor = "SecondFactor"
        case invitation = "Invitation"
        case browsers = "Browsers"
        case isDisabled = "Disabled"
        case lastLoginAt = "LastLoginAt"
    }
}
