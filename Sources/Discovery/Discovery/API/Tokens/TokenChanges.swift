import HTTP
import Model
import Platform
import Store

/// Changes of tokens by clients of Consul.
extension Transaction {
    private enum Limits {
        /// Of the description in the token's name.
        static let nameBytes = 40
    }

    /// - Parameter secret: the new token's.
    mutating func create(_ wish: TokenRequest, secret: String) throws -> AccessToken {
        guard (wish.accessor ?? "").isEmpty, (wish.secret ?? "").isEmpty else {
            throw HTTPError(.notImplemented, "AccessorID and SecretID of a token cannot be chosen. Leave them out")
        }
        try checkRoom(AccessToken.self)
        let id = Identifier.random()
        let grant = try grant(wish, to: id)
        let token = AccessToken(
            id: id, createdAt: now, name: Self.name(wish.description ?? "") + "-" + id.suffix(8),
            hash: AccessToken.hash(of: secret), policy: try snapshot.policy(of: grant),
            expiresAt: try Self.lifetime(wish).map { now + $0 })
        try put(token)
        try put(grant)
        return token
    }

    /// Gives a token other policies and roles.
    mutating func change(_ token: AccessToken, _ wish: TokenRequest) throws -> AccessToken {
        guard (wish.accessor ?? token.id) == token.id else {
            throw HTTPError(.badRequest, "the AccessorID of a token cannot be changed")
        }
        guard [nil, "", TokenRequest.hidden].contains(wish.secret) else {
            throw HTTPError.refusal("Changing a token's SecretID is not permitted")
        }
        guard (wish.lifetime ?? "").isEmpty else {
            throw HTTPError.refusal("Cannot change expiration time of \(token.id). Create another token")
        }
        var grant = try grant(wish, to: token.id)
        grant.createdAt = token.createdAt
        var token = token
        token.policy.rules = try snapshot.policy(of: grant).rules
        token.roles = nil
        try put(token)
        try put(grant)
        return token
    }

    mutating func delete(_ token: AccessToken) {
        delete(AccessToken.self, token.id)
        delete(TokenGrant.self, token.id)
    }

    /// A policy that the wish names is a shared one, or what a token has for itself. The rules of the latter are copied.
    private func grant(_ wish: TokenRequest, to id: String) throws(HTTPError) -> TokenGrant {
        guard (wish.description ?? "").utf8.count <= AccessLimits.descriptionBytes else {
            throw HTTPError(.badRequest, "Description must have at most \(AccessLimits.descriptionBytes) bytes")
        }
        var shared: [AccessLink] = []
        var rules: [AccessPolicy.Rule] = []
        for link in wish.policies ?? [] {
            let isShared = snapshot.sharedPolicies.contains { link.isMeant(id: $0.id, name: $0.policyName) }
            if !isShared,
                let token = snapshot.programTokens.first(where: { link.isMeant(id: $0.id, name: $0.tokenName) })
            {
                rules += snapshot.ownRules(of: token)
            } else {
                shared.append(link)
            }
        }
        return TokenGrant(
            tokenID: id, createdAt: now, description: wish.description ?? "", rules: rules,
            policies: try Self.links(shared, "policy", among: snapshot.sharedPolicies) { ($0.id, $0.policyName) },
            roles: try Self.links(wish.roles, "role", among: snapshot.all(AccessRole.self)) { ($0.id, $0.roleName) })
    }

    private static func lifetime(_ wish: TokenRequest) throws(HTTPError) -> Duration? {
        guard let text = wish.lifetime, !text.isEmpty else { return nil }
        guard let duration = QueryDuration.parse(text), duration > .zero else {
            throw HTTPError(.badRequest, "ExpirationTTL must be a duration such as 24h")
        }
        return duration
    }

    /// What can be a part of a name, of what a user wrote.
    private static func name(_ description: String) -> String {
        let bytes = description.utf8.prefix(Limits.nameBytes).map { byte in
            switch byte {
            case 0x30...0x39, 0x41...0x5A, 0x61...0x7A: byte
            default: UInt8(ascii: "-")
            }
        }
        let name = bytes.drop { $0 == UInt8(ascii: "-") }
        return name.isEmpty ? "token" : String(decoding: name, as: UTF8.self)
    }
}

extension Snapshot {
    /// What a token may do whatever policies it shares with others.
    func ownRules(of token: AccessToken) -> [AccessPolicy.Rule] {
        get(TokenGrant.self, token.id)?.rules ?? token.policy.rules
    }
}
