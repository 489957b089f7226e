import HTTP
import Model
import Platform
import Store

extension SharedPolicy {
    /// The policy that every Consul has from the start.
    static let management = SharedPolicy(
        id: "00000000-0000-0000-0000-000000000001", createdAt: .zero, name: "global-management",
        description: "Builtin Policy that grants unlimited access", text: "acl = \"write\"",
        policy: AccessPolicy(rules: [.init(kind: .any, access: .admin)]))
}

/// What tokens are allowed by what they share.
extension Snapshot {
    /// In the order of their names, the built-in one first.
    var sharedPolicies: [SharedPolicy] {
        [.management] + all(SharedPolicy.self).sorted { $0.policyName < $1.policyName }
    }

    func sharedPolicy(_ id: String) -> SharedPolicy? {
        id == SharedPolicy.management.id ? .management : get(SharedPolicy.self, id)
    }

    /// All that the token may do at present.
    ///
    /// - Throws: `HTTPError` where these rules do not go together.
    func policy(of grant: TokenGrant) throws(HTTPError) -> AccessPolicy {
        let roles = grant.roles.compactMap { get(AccessRole.self, $0) }
        let shared = (grant.policies + roles.flatMap(\.policies)).compactMap { sharedPolicy($0) }
        var policy = AccessPolicy(rules: [])
        for rule in grant.rules + shared.flatMap(\.policy.rules) where !policy.rules.contains(rule) {
            policy.rules.append(rule)
        }
        try ConsulRules.check(policy)
        return policy
    }
}

/// Changes of shared policies and roles. Tokens that have them get their new rights in the same transaction.
extension Transaction {
    enum AccessLimits {
        static let objects = 10_000
        static let nameBytes = 128
        static let descriptionBytes = 4_096
        static let links = 64
    }

    /// - Parameter id: that of the policy to change; nil for a new one.
    mutating func put(_ wish: PolicyRequest, as id: String?, in datacenter: String) throws -> SharedPolicy {
        let name = try Self.checkedName(wish.name, "Policy", wish.description)
        guard name != SharedPolicy.management.policyName, id != SharedPolicy.management.id else {
            throw HTTPError.refusal(
                "Changing the builtin \(SharedPolicy.management.policyName) policy is not permitted")
        }
        if let other = wish.datacenters?.first(where: { $0.lowercased() != datacenter.lowercased() }) {
            throw HTTPError.refusal("Datacenters: there is no '\(other.prefix(80))', only \(datacenter)")
        }
        let text = wish.rules ?? ""
        var policy = SharedPolicy(
            id: id ?? Identifier.random(), createdAt: now, name: name, description: wish.description ?? "", text: text,
            policy: try ConsulRules.policy(of: text))
        if let id {
            policy.createdAt = try existing(SharedPolicy.self, id).createdAt
        } else {
            try checkRoom(SharedPolicy.self)
        }
        try put(policy)
        try renewTokens()
        return policy
    }

    /// - Parameter id: that of the role to change; nil for a new one.
    mutating func put(_ wish: RoleRequest, as id: String?) throws -> AccessRole {
        let name = try Self.checkedName(wish.name, "Role", wish.description)
        let policies = try Self.links(wish.policies, "policy", among: snapshot.sharedPolicies) {
            ($0.id, $0.policyName)
        }
        var role = AccessRole(
            id: id ?? Identifier.random(), createdAt: now, name: name, description: wish.description ?? "",
            policies: policies)
        if let id {
            role.createdAt = try existing(AccessRole.self, id).createdAt
        } else {
            try checkRoom(AccessRole.self)
        }
        try put(role)
        try renewTokens()
        return role
    }

    /// Takes it from all roles and tokens, too.
    mutating func deletePolicy(_ id: String) throws {
        guard id != SharedPolicy.management.id else {
            throw HTTPError.refusal("Delete operation not permitted on the builtin global-management policy")
        }
        _ = try existing(SharedPolicy.self, id)
        for var role in snapshot.all(AccessRole.self) where role.policies.contains(id) {
            role.policies.removeAll { $0 == id }
            try put(role)
        }
        try renewTokens(without: id)
        // Last, so that the same call can finish what a failure has interrupted.
        delete(SharedPolicy.self, id)
    }

    /// Takes it from all tokens, too.
    mutating func deleteRole(_ id: String) throws {
        _ = try existing(AccessRole.self, id)
        try renewTokens(without: id)
        delete(AccessRole.self, id)
    }

    /// Computes the rights of all tokens that have policies or roles.
    ///
    /// - Parameter id: of a policy or role that is about to be deleted.
    mutating func renewTokens(without id: String? = nil) throws {
        for var grant in snapshot.all(TokenGrant.self) {
            guard var token = get(AccessToken.self, grant.id) else { continue }
            grant.policies.removeAll { $0 == id || snapshot.sharedPolicy($0) == nil }
            grant.roles.removeAll { $0 == id || get(AccessRole.self, $0) == nil }
            try put(grant)
            do { token.policy.rules = try snapshot.policy(of: grant).rules } catch {
                throw HTTPError(error.status, "the token '\(token.tokenName)' has it: \(error.message)")
            }
            try put(token)
        }
    }

    // MARK: Checks

    func existing<Object: ClusterObject>(_ type: Object.Type, _ id: String) throws(HTTPError) -> Object {
        guard let object = get(type, id) else { throw .noAccessObject }
        return object
    }

    func checkRoom<Object: ClusterObject>(_ type: Object.Type) throws(HTTPError) {
        guard snapshot.count(type) < AccessLimits.objects else {
            throw HTTPError(.conflict, "there are \(AccessLimits.objects) already. Remove some first")
        }
    }

    /// The IDs of what a request names.
    static func links<Object>(
        _ links: [AccessLink]?, _ kind: String, among objects: [Object],
        _ identity: (Object) -> (id: String, name: String)
    ) throws(HTTPError) -> [String] {
        var found: [String] = []
        for link in links ?? [] {
            guard let object = objects.first(where: { link.isMeant(id: identity($0).id, name: identity($0).name) })
            else {
                throw HTTPError.refusal("No such ACL \(kind) \(link.text)")
            }
            if !found.contains(identity(object).id) { found.append(identity(object).id) }
        }
        guard found.count <= AccessLimits.links else {
            throw HTTPError(.badRequest, "at most \(AccessLimits.links) can be named at once")
        }
        return found
    }

    private static func checkedName(_ name: String?, _ kind: String, _ description: String?) throws(HTTPError) -> String
    {
        let name = name ?? ""
        let isValid = name.utf8.allSatisfy { byte in
            switch byte {
            case 0x30...0x39, 0x41...0x5A, 0x61...0x7A, UInt8(ascii: "-"), UInt8(ascii: "_"): true
            default: false
            }
        }
        guard !name.isEmpty else { throw HTTPError.refusal("Invalid \(kind): no Name is set") }
        guard isValid, name.utf8.count <= AccessLimits.nameBytes else {
            throw HTTPError.refusal(
                "Invalid \(kind): invalid Name. Only alphanumeric characters, '-' and '_' are allowed, at most "
                    + "\(AccessLimits.nameBytes)")
        }
        guard (description ?? "").utf8.count <= AccessLimits.descriptionBytes else {
            throw HTTPError(.badRequest, "Description must have at most \(AccessLimits.descriptionBytes) bytes")
        }
        return name
    }
}

extension HTTPError {
    /// The words that Consul's clients look for.
    static let noAccessObject = HTTPError(.notFound, "ACL not found")
}
