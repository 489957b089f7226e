public import Platform

/// Several shared policies under one name. Clients of Consul manage roles (`/v1/acl/role`).
public struct AccessRole: ClusterObject {
    public static let table = "access-role"

    public var id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    public var roleName: String
    public var description: String
    /// IDs of shared policies.
    public var policies: [String]

    public var name: String? { roleName }

    public init(id: String, createdAt: Timestamp, name: String, description: String = "", policies: [String]) {
        self.id = id
        self.createdAt = createdAt
        self.updatedAt = createdAt
        self.roleName = name
        self.description = description
        self.policies = policies
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case roleName = "Name"
        case description = "Description"
        case policies = "Policies"
    }
}
