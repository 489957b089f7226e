import Model
import Platform
import Store

/// Tokens, policies and roles as Consul's clients read them.
struct TokenJSON {
    let snapshot: Snapshot

    /// - Parameter secret: the token itself, for its holder alone.
    func write(_ token: AccessToken, secret: String? = nil, to json: inout JSONWriter) {
        let grant = snapshot.get(TokenGrant.self, token.id)
        var policies = (grant?.policies ?? []).compactMap { snapshot.sharedPolicy($0) }.map { ($0.id, $0.policyName) }
        if grant?.rules.isEmpty != true { policies.append((token.id, token.tokenName)) }
        let roles = (grant?.roles ?? []).compactMap { snapshot.get(AccessRole.self, $0) }.map { ($0.id, $0.roleName) }
        json.object { json in
            json.member("AccessorID", token.id)
            if let secret { json.member("SecretID", secret) }
            json.member("Description", grant?.description ?? token.tokenName)
            Self.write(policies, as: "Policies", to: &json)
            if !roles.isEmpty { Self.write(roles, as: "Roles", to: &json) }
            json.member("Local", false)
            if let end = token.expiresAt { json.member("ExpirationTime", "\(end)") }
            json.member("CreateTime", "\(token.createdAt)")
            Self.writeVersion(token.version, of: PolicyRules.text(token.policy), to: &json)
        }
    }

    func write(_ role: AccessRole, to json: inout JSONWriter) {
        let policies = role.policies.compactMap { snapshot.sharedPolicy($0) }.map { ($0.id, $0.policyName) }
        json.object { json in
            json.member("ID", role.id)
            json.member("Name", role.roleName)
            json.member("Description", role.description)
            Self.write(policies, as: "Policies", to: &json)
            Self.writeVersion(role.version, of: role.policies.joined(separator: " "), to: &json)
        }
    }

    /// Shared policies, and those that tokens have for themselves.
    var policies: [SharedPolicy] {
        let tokens = snapshot.programTokens.sorted { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }
        let own = tokens.compactMap { token -> SharedPolicy? in
            let rules = AccessPolicy(rules: snapshot.ownRules(of: token))
            if rules.rules.isEmpty, snapshot.get(TokenGrant.self, token.id) != nil { return nil }
            var policy = SharedPolicy(
                id: token.id, createdAt: token.createdAt, name: token.tokenName,
                description: "The policy of the token \(token.tokenName)", text: PolicyRules.text(rules), policy: rules)
            policy.version = token.version
            return policy
        }
        return snapshot.sharedPolicies + own
    }

    static func write(_ policy: SharedPolicy, hasRules: Bool, to json: inout JSONWriter) {
        json.object { json in
            json.member("ID", policy.id)
            json.member("Name", policy.policyName)
            json.member("Description", policy.description)
            if hasRules { json.member("Rules", policy.text) }
            json.name("Datacenters")
            json.raw("null")
            writeVersion(policy.version, of: policy.text, to: &json)
        }
    }

    private static func write(_ links: [(id: String, name: String)], as name: String, to json: inout JSONWriter) {
        json.name(name)
        json.list(links) { json, link in
            json.object { json in
                json.member("ID", link.id)
                json.member("Name", link.name)
            }
        }
    }

    private static func writeVersion(_ version: ObjectVersion, of text: String, to json: inout JSONWriter) {
        var hash: [UInt8] = []
        Base64.append(Digest.sha256(text)[...], to: &hash)
        json.member("Hash", String(decoding: hash, as: UTF8.self))
        json.member("CreateIndex", version.index)
        json.member("ModifyIndex", version.index)
    }
}
