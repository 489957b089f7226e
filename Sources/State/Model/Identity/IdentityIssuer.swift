public import Platform

/// The keys that sign the identity tokens of tasks. A cluster has no such record until it uses identities.
public struct IdentityIssuer: ClusterObject {
    /// An RSA key pair.
    public struct Key: Codable, Sendable, Equatable {
        /// What a key is used for. Keys are published in all states.
        public enum State: String, Codable, Sendable {
            /// It signs after the next rotation.
            case next
            case signing
            /// Tokens that it has signed may still be valid.
            case retired
        }

        /// The public modulus in Base64URL. The exponent is 65537.
        public let modulus: String
        /// PEM; nil once the key is retired.
        public var privateKey: String?
        public var state = State.next
        /// When it got its state.
        public var since: Timestamp

        /// The `kid` of tokens and of the key set.
        public var id: String { Digest.hex(Digest.sha256(Array(modulus.utf8)).prefix(10)) }

        public init(modulus: String, privateKey: String, since: Timestamp) {
            self.modulus = modulus
            self.privateKey = privateKey
            self.since = since
        }

        enum CodingKeys: String, CodingKey {
            case modulus = "Modulus"
            case privateKey = "PrivateKey"
            case state = "State"
            case since = "Since"
        }
    }

    public static let table = "identity-issuer"
    public static let onlyID = "issuer"

    public var id = Self.onlyID
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    /// The issuer URL that an administrator has chosen; nil for the default.
    public var url: String?
    /// The oldest first. Empty after a restore of the cluster, until the leader has generated new keys.
    public var keys: [Key] = []

    public var name: String? { nil }
    public var signingKey: Key? { keys.first { $0.state == .signing } }

    public init(createdAt: Timestamp) {
        self.createdAt = createdAt
        updatedAt = createdAt
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case url = "URL"
        case keys = "Keys"
    }
}
