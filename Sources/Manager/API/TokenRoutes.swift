internal import Access
internal import HTTP
internal import Model
internal import Platform
internal import Store

/// `/tokens`: what programs prove themselves with, and what they may.
struct TokenRoutes: Sendable {
    let api: ClusterAPI

    private enum Limits {
        static let tokens = 10_000
        static let prefixBytes = 4_096
        static let labels = 16
        static let labelBytes = 512
        static let secretBytes = 32
    }

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/tokens", .admin(.cluster, .all).unaudited) { api, _ in
            try .json(api.snapshot.all(AccessToken.self).map { AccessTokenDetail($0) })
        }
        leader.get("/tokens/{id}", .admin(.cluster, .all).unaudited) { api, request in
            try .json(AccessTokenDetail(try Self(api: api).find(request, in: api.snapshot)))
        }
        leader.post("/tokens/create", .admin(.cluster, .all).auditingName) { api, request in
            let body = try await request.body.collect(upTo: HTTPJSON.defaultLimit)
            try RequestJSON.peek(PolicyMembers.self, into: body).check()
            let token = try RequestJSON.decode(AccessTokenRequest.self, from: body)
            return try .json(await Self(api: api).create(token), status: .created)
        }
        leader.delete("/tokens/{id}", .admin(.cluster, .all)) { api, request in
            try await api.update { transaction in
                let id = try Self(api: api).find(request, in: transaction.snapshot).id
                transaction.delete(AccessToken.self, id)
                transaction.delete(TokenGrant.self, id)
            }
            return HTTPResponse(.noContent)
        }
    }

    private func find(_ request: HTTPRequest, in snapshot: Snapshot) throws -> AccessToken {
        try snapshot.find(AccessToken.self, try request.capture("id"), kind: "token")
    }

    private func create(_ wish: AccessTokenRequest) async throws -> AccessTokenDetail {
        try ServiceValidation.checkName(wish.name)
        try Self.check(wish.policy)
        // One that does not know them would take the rule for one without.
        let level =
            wish.policy.namesCatalogOrKeys
            ? CommandLevel.workloads : wish.policy.namesLabels ? CommandLevel.labelledPolicies : CommandLevel.first
        if level > CommandLevel.first {
            guard await api.operations.commandLevel() >= level else {
                throw HTTPError(
                    .serviceUnavailable,
                    "not all managers support such a policy yet. Upgrade clusterd on all managers first")
            }
        }
        if let ttl = wish.ttl, ttl <= 0 { throw HTTPError(.badRequest, "the TTL of a token must be greater than 0") }
        let isAnonymous = wish.name == AccessToken.anonymous
        guard !isAnonymous || wish.ttl == nil else {
            throw HTTPError(
                .badRequest,
                "the token '\(wish.name)' cannot have a TTL. Remove it when it is no longer needed")
        }
        let secret = Identifier.randomHex(bytes: Limits.secretBytes)
        let id = Identifier.random()
        let made = try await api.update { transaction in
            guard transaction.snapshot.named(AccessToken.self, wish.name).isEmpty else {
                throw HTTPError(.conflict, "token \(wish.name) already exists")
            }
            guard transaction.snapshot.count(AccessToken.self) < Limits.tokens else {
                throw HTTPError(.conflict, "the cluster has the maximum of \(Limits.tokens) tokens. Remove some first")
            }
            let token = AccessToken(
                id: id, createdAt: transaction.now, name: wish.name,
                hash: isAnonymous ? "" : AccessToken.hash(of: secret), policy: wish.policy,
                expiresAt: wish.ttl.map { transaction.now + .nanoseconds($0) })
            try transaction.put(token)
            return token
        }
        return AccessTokenDetail(made, word: isAnonymous ? nil : AccessToken.word(id: id, secret: secret))
    }

    private static func check(_ policy: AccessPolicy) throws {
        guard policy.rules.count <= AccessPolicy.ruleLimit else {
            throw HTTPError(.badRequest, "a policy can have at most \(AccessPolicy.ruleLimit) rules")
        }
        for rule in policy.rules {
            try check(labels: rule)
            guard rule.part == nil else {
                throw HTTPError(
                    .badRequest,
                    "rules with a part are created with Consul's rules only: see 'consul acl policy create'")
            }
            guard let text = rule.prefix ?? rule.key else { continue }
            let name = rule.prefix == nil ? "key" : "prefix"
            guard rule.kind == .key, rule.access != .admin else {
                throw HTTPError(
                    .badRequest,
                    "a \(name) is only valid in rules that read or write keys, not in a rule for \(rule.kind.rawValue)")
            }
            guard rule.prefix == nil || rule.key == nil else {
                throw HTTPError(.badRequest, "a rule can have a prefix or a key, not both")
            }
            guard !text.isEmpty, text.utf8.count <= Limits.prefixBytes else {
                throw HTTPError(
                    .badRequest, "a \(name) must have 1 to \(Limits.prefixBytes) bytes. Leave it out to match all keys")
            }
        }
    }

    private static func check(labels rule: AccessPolicy.Rule) throws {
        guard let labels = rule.labels else { return }
        guard rule.kind.isLabelled || rule.kind == .any else {
            throw HTTPError(
                .badRequest,
                "labels are only valid in rules for services, tasks, containers, nodes, networks, secrets and configs, not for "
                    + rule.kind.rawValue)
        }
        guard (1...Limits.labels).contains(labels.count) else {
            throw HTTPError(
                .badRequest, "a rule must have 1 to \(Limits.labels) labels. Leave them out to match all objects")
        }
        for label in labels where label.isEmpty || label.hasPrefix("=") || label.utf8.count > Limits.labelBytes {
            throw HTTPError(
                .badRequest,
                "invalid label '\(label.prefix(64))': KEY=VALUE or KEY, of at most \(Limits.labelBytes) bytes")
        }
    }
}
