import HTTP
import Platform

/// How a policy, a role or a token is named in a request: by its ID or by its name.
struct AccessLink: AcceptsWithoutEffect {
    static let acceptedWithoutEffect: Set<String> = []

    var id: String?
    var name: String?

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case name = "Name"
    }

    /// For errors, in Consul's words: `with name "ci"`.
    var text: String {
        let id = id ?? ""
        return id.isEmpty ? "with name \"\((name ?? "").prefix(80))\"" : "with ID \"\(id.prefix(80))\""
    }

    func isMeant(id: String, name: String) -> Bool {
        if let wanted = self.id, !wanted.isEmpty { return wanted.hasSameBytes(as: id) }
        return self.name?.hasSameBytes(as: name) == true
    }
}

/// `PUT /v1/acl/policy`.
struct PolicyRequest: AcceptsWithoutEffect {
    static let acceptedWithoutEffect: Set = ["ID", "Hash", "CreateIndex", "ModifyIndex"]

    var name: String?
    var description: String?
    var rules: String?
    /// Where it is valid; empty for everywhere.
    var datacenters: [String]?

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case description = "Description"
        case rules = "Rules"
        case datacenters = "Datacenters"
    }
}

/// `PUT /v1/acl/role`.
struct RoleRequest: AcceptsWithoutEffect {
    static let acceptedWithoutEffect: Set = ["ID", "Hash", "CreateIndex", "ModifyIndex"]

    var name: String?
    var description: String?
    var policies: [AccessLink]?

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case description = "Description"
        case policies = "Policies"
    }
}

/// `PUT /v1/acl/token`.
struct TokenRequest: AcceptsWithoutEffect {
    /// What clients were shown of a token, and send back to change it.
    static let acceptedWithoutEffect: Set = [
        "Hash", "CreateIndex", "ModifyIndex", "CreateTime", "ExpirationTime", "Local",
    ]
    /// What is shown instead of a secret.
    static let hidden = "<hidden>"

    var accessor: String?
    var secret: String?
    var description: String?
    var policies: [AccessLink]?
    var roles: [AccessLink]?
    var lifetime: String?

    enum CodingKeys: String, CodingKey {
        case accessor = "AccessorID"
        case secret = "SecretID"
        case description = "Description"
        case policies = "Policies"
        case roles = "Roles"
        case lifetime = "ExpirationTTL"
    }
}
