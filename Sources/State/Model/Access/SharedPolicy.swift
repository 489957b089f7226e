public import Platform

/// A policy with a name of its own, which several tokens can have. Clients of Consul manage them (`/v1/acl/policy`).
public struct SharedPolicy: ClusterObject {
    public static let table = "shared-policy"

    public var id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    public var policyName: String
    public var description: String
    /// What it allows, as its author wrote it in the language of Consul.
    public var text: String
    /// The same as the cluster checks it.
    public var policy: AccessPolicy

    public var name: String? { policyName }

    public init(
        id: String, createdAt: Timestamp, name: String, description: String = "", text: String = "",
        policy: AccessPolicy
    ) {
        self.id = id
        self.createdAt = createdAt
        self.updatedAt = createdAt
        self.policyName = name
        self.description = description
        self.text = text
        self.policy = policy
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case policyName = "Name"
        case description = "Description"
        case text = "Text"
        case policy = "Policy"
    }
}
