public import Platform

/// The public side of `IdentityIssuer`: what other systems fetch to verify tokens, and what `GET /cluster/identity` returns.
public struct IdentityDocuments: Codable, Sendable, Equatable {
    /// The provider metadata (OpenID Connect Discovery 1.0, section 3).
    public struct Discovery: Codable, Sendable, Equatable {
        public let issuer: String
        let keySetURL: String
        var responseTypes = ["id_token"]
        var subjectTypes = ["public"]
        var algorithms = [algorithm]
        var claims = [
            "iss", "sub", "aud", "iat", "nbf", "exp", "jti", "cluster", "stack", "service", "task", "slot", "node",
        ]

        enum CodingKeys: String, CodingKey {
            case issuer
            case keySetURL = "jwks_uri"
            case responseTypes = "response_types_supported"
            case subjectTypes = "subject_types_supported"
            case algorithms = "id_token_signing_alg_values_supported"
            case claims = "claims_supported"
        }
    }

    /// The state of one published key.
    public struct KeyStatus: Codable, Sendable, Equatable {
        public let id: String
        public let state: IdentityIssuer.Key.State
        public let since: Timestamp

        enum CodingKeys: String, CodingKey {
            case id = "ID"
            case state = "State"
            case since = "Since"
        }
    }

    /// The only algorithm that Vault, AWS, Google Cloud and Azure all accept.
    public static let algorithm = "RS256"
    /// The paths of the documents below the issuer URL.
    public static let discoveryPath = "/.well-known/openid-configuration"
    public static let keySetPath = "/.well-known/jwks.json"

    public let discovery: Discovery
    /// A JSON Web Key Set (RFC 7517).
    public let keySet: [String: [[String: String]]]
    public let keys: [KeyStatus]

    /// - Parameter record: nil in a cluster that does not use identities yet.
    public init(_ record: IdentityIssuer?, proxy: ProxySettings, clusterID: String) {
        let onDashboardHost = proxy.dashboardURL.map { String($0.dropLast()) + ProxyRoute.identityPath }
        let issuer = record?.url ?? onDashboardHost ?? "urn:martlet:\(clusterID)"
        let stored = record?.keys ?? []
        discovery = Discovery(issuer: issuer, keySetURL: issuer + Self.keySetPath)
        keySet = [
            "keys": stored.map {
                ["kty": "RSA", "use": "sig", "alg": Self.algorithm, "kid": $0.id, "n": $0.modulus, "e": "AQAB"]
            }
        ]
        keys = stored.map { KeyStatus(id: $0.id, state: $0.state, since: $0.since) }
    }

    enum CodingKeys: String, CodingKey {
        case discovery = "Discovery"
        case keySet = "KeySet"
        case keys = "Keys"
    }
}
