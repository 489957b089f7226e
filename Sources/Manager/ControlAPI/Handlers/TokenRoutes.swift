import Access
import DockerAPI
import HTTP
import Model
import Planning
import Platform
import Store

/// `/tokens`: what programs prove themselves with, and what they may.
struct TokenRoutes: Sendable {
    let api: ClusterAPI

    private enum Limits {
        static let tokens = 10_000
        static let prefixBytes = 4_096
        static let labels = 16
        static let domains = 256
        static let labelBytes = 512
        static let secretBytes = 32
        static let namedWorkers = 20
    }

    /// A new token, with the extra member `Warnings`.
    private struct Created: Encodable {
        private enum Key: String, CodingKey { case warnings = "Warnings" }

        let token: AccessTokenDetail
        let warnings: [String]?

        func encode(to encoder: any Encoder) throws {
            try token.encode(to: encoder)
            var container = encoder.container(keyedBy: Key.self)
            try container.encodeIfPresent(warnings, forKey: .warnings)
        }
    }

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/tokens", .admin(.cluster, .all).unaudited) { api, _ in
            try .json(api.snapshot.programTokens.map { AccessTokenDetail($0) })
        }
        leader.get("/tokens/{id}", .admin(.cluster, .all).unaudited) { api, request in
            try .json(AccessTokenDetail(try Self(api: api).find(request, in: api.snapshot)))
        }
        leader.post("/tokens/create", .admin(.cluster, .all).auditingName) { api, request in
            let body = try await request.body.collect(upTo: HTTPJSON.defaultLimit)
            try RequestJSON.peek(PolicyMembers.self, into: body).check()
            let token = try RequestJSON.decode(AccessTokenRequest.self, from: body)
            let routes = Self(api: api)
            let made = try await routes.create(token)
            return try .json(Created(token: made, warnings: try await routes.warnings(about: made)), status: .created)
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
        try snapshot.find(AccessToken.self, try request.capture("id"), kind: "token") { $0.userName == nil }
    }

    private func create(_ request: AccessTokenRequest) async throws -> AccessTokenDetail {
        try ServiceValidation.checkName(request.name)
        guard let policy = request.policy ?? request.role.map({ AccessPolicy([$0]) }),
            request.policy == nil || request.role == nil
        else { throw HTTPError(.badRequest, "a token needs either a policy or a role") }
        try request.role?.check()
        try Self.check(policy)
        if let ttl = request.ttl, ttl <= 0 { throw HTTPError(.badRequest, "the TTL of a token must be greater than 0") }
        let isAnonymous = request.name == AccessToken.anonymous
        guard !isAnonymous || request.ttl == nil else {
            throw HTTPError(
                .badRequest,
                "the token '\(request.name)' cannot have a TTL. Remove it when it is no longer needed")
        }
        let secret = Identifier.randomHex(bytes: Limits.secretBytes)
        let id = Identifier.random()
        let made = try await api.update { transaction in
            guard transaction.snapshot.named(AccessToken.self, request.name).isEmpty else {
                throw HTTPError(.conflict, "token \(request.name) already exists")
            }
            guard transaction.snapshot.count(AccessToken.self) < Limits.tokens else {
                throw HTTPError(.conflict, "the cluster has the maximum of \(Limits.tokens) tokens. Remove some first")
            }
            var token = AccessToken(
                id: id, createdAt: transaction.now, name: request.name,
                hash: isAnonymous ? "" : AccessToken.hash(of: secret), policy: policy,
                expiresAt: request.ttl.map { transaction.now + .nanoseconds($0) })
            token.roles = request.role.map { [$0] }
            try transaction.put(token)
            return token
        }
        return AccessTokenDetail(made, word: isAnonymous ? nil : AccessToken.word(id: id, secret: secret))
    }

    /// The token `anonymous` closes the discovery port of a worker only once that worker has heard of it.
    private func warnings(about token: AccessTokenDetail) async throws -> [String]? {
        guard token.name == AccessToken.anonymous else { return nil }
        let workers = try await api.operations.workersWithout(anonymous: token.policy)
        guard !workers.isEmpty else { return nil }
        let more = workers.count > Limits.namedWorkers ? " and \(workers.count - Limits.namedWorkers) more" : ""
        return [
            "these workers have not confirmed the policy, so their Consul port may still be open: "
                + workers.prefix(Limits.namedWorkers).joined(separator: ", ") + more
        ]
    }

    private static func check(_ policy: AccessPolicy) throws {
        guard policy.rules.count <= AccessPolicy.ruleLimit else {
            throw HTTPError(.badRequest, "a policy can have at most \(AccessPolicy.ruleLimit) rules")
        }
        if let required = policy.require,
            required.isEmpty || !Isolation(runtime: Isolation.sandboxRuntime, userNamespace: "auto").satisfies(required)
        {
            throw HTTPError(.badRequest, #"'require' must be {"userns": "auto"} or {"runtime": "runsc"}, or have both"#)
        }
        for rule in policy.rules {
            try check(labels: rule)
            try check(domains: rule)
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

    private static func check(domains rule: AccessPolicy.Rule) throws {
        guard let domains = rule.domains else { return }
        guard rule.labels != nil, rule.allows(.write, .service), domains.count <= Limits.domains else {
            throw HTTPError(
                .badRequest, "only a rule that writes services with labels can list domains, at most \(Limits.domains)")
        }
        if let wrong = domains.first(where: { RouteHost($0)?.isPattern != false }) {
            throw HTTPError(
                .badRequest,
                "invalid domain '\(wrong.prefix(64))': a name such as example.com, which includes the names below it")
        }
    }

    private static func check(labels rule: AccessPolicy.Rule) throws {
        guard let labels = rule.labels else { return }
        guard rule.kind.isLabelled || rule.kind == .any else {
            throw HTTPError(
                .badRequest,
                "labels are only valid in rules for services, tasks, containers, nodes, networks, volumes, secrets and configs, not for "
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
