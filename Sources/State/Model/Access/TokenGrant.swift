public import Platform

/// Where the policy of a token comes from, if it has shared policies or roles. The token itself holds the sum of them, which changes
/// with them.
public struct TokenGrant: ClusterObject {
    public static let table = "token-grant"

    /// That of the token.
    public var id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    public var description: String
    /// What the token may do in any case.
    public var rules: [AccessPolicy.Rule]
    /// IDs of shared policies.
    public var policies: [String]
    /// IDs of roles.
    public var roles: [String]

    public var name: String? { nil }

    public init(
        tokenID: String, createdAt: Timestamp, description: String = "", rules: [AccessPolicy.Rule] = [],
        policies: [String] = [], roles: [String] = []
    ) {
        id = tokenID
        self.createdAt = createdAt
        updatedAt = createdAt
        self.description = description
        self.rules = rules
        self.policies = policies
        self.roles = roles
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case description = "Description"
        case rules = "Rules"
        case policies = "Policies"
        case roles = "Roles"
    }
}
