import HTTP
import Model
import Platform
import Store

/// `/v1/acl/...` over the cluster's tokens, and the policies and roles that they share. A token that was created with a policy of its own
/// shows it as one of the token's ID and name.
struct TokenRoutes {
    private enum Limits {
        static let bodyBytes = 256 << 10
        static let secretBytes = 32
        /// Attempts to write while others do.
        static let attempts = 5
    }

    let cluster: any DiscoveryCluster

    /// Whether there is any token. Without one there is no access control.
    static func areInUse(_ snapshot: Snapshot) -> Bool { snapshot.hasProgramTokens }

    // MARK: Reading

    /// - Parameter path: what follows `/v1/acl/`.
    static func read(_ path: String, _ request: HTTPRequest, _ snapshot: Snapshot) throws(HTTPError) -> DiscoveryAnswer
    {
        let shown = TokenJSON(snapshot: snapshot)
        var json = JSONWriter()
        let (kind, name) = try parts(path)
        switch (kind, name) {
        case ("tokens", ""): json.list(tokens(request.query, snapshot)) { shown.write($1, to: &$0) }
        case ("policies", ""): json.list(shown.policies) { TokenJSON.write($1, hasRules: false, to: &$0) }
        case ("roles", ""):
            json.list(snapshot.all(AccessRole.self).sorted { $0.roleName < $1.roleName }) { shown.write($1, to: &$0) }
        case ("auth-methods", ""), ("binding-rules", ""): json.list([])
        case ("token", "self"):
            guard
                let proof = DiscoveryAPI.token(of: request).flatMap({ AccessToken.parts(of: $0) }),
                let token = snapshot.get(AccessToken.self, proof.id),
                token.isProved(by: proof.secret, now: WallClock.now())
            else { throw HTTPError(.forbidden, "ACL not found") }
            shown.write(token, secret: DiscoveryAPI.token(of: request), to: &json)
        case ("token", let id): shown.write(try token(id, snapshot), secret: TokenRequest.hidden, to: &json)
        case ("policy", let name):
            guard let policy = shown.policies.first(where: { $0.id == name || $0.policyName == name }) else {
                throw .noAccessObject
            }
            TokenJSON.write(policy, hasRules: true, to: &json)
        case ("role", let name): shown.write(try role(name, snapshot), to: &json)
        default: throw unsupported
        }
        return DiscoveryAnswer(index: snapshot.revision, body: json.bytes)
    }

    private static let unsupported = HTTPError(
        .notImplemented,
        "this is not supported. There are tokens, policies and roles, but no auth methods, binding rules and legacy ACLs"
    )

    /// The kind of object, and its ID or name, if there is one.
    private static func parts(_ path: String) throws(HTTPError) -> (kind: String, name: String) {
        let (kind, rest) = path.cut(byte: "/")
        let name = rest.map { String($0) } ?? ""
        return (String(kind), try PercentCoding.decode(name.after(bytes: "name/").map { String($0) } ?? name))
    }

    /// All, or those that have a policy or a role.
    private static func tokens(_ query: HTTPQuery, _ snapshot: Snapshot) -> [AccessToken] {
        let tokens = snapshot.programTokens.sorted { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }
        let (policy, role) = (query["policy"] ?? "", query["role"] ?? "")
        guard !policy.isEmpty || !role.isEmpty else { return tokens }
        return tokens.filter { token in
            let grant = snapshot.get(TokenGrant.self, token.id)
            return (policy.isEmpty || grant?.policies.contains(policy) ?? (token.id == policy))
                && (role.isEmpty || grant?.roles.contains(role) ?? false)
        }
    }

    /// By ID or name, or by the ID that Consul's token for everybody has.
    private static func token(_ name: String, _ snapshot: Snapshot) throws(HTTPError) -> AccessToken {
        let name = name == "00000000-0000-0000-0000-000000000002" ? AccessToken.anonymous : name
        guard let token = snapshot.get(AccessToken.self, name) ?? snapshot.named(AccessToken.self, name).first,
            token.userName == nil
        else {
            throw .noAccessObject
        }
        return token
    }

    private static func role(_ name: String, _ snapshot: Snapshot) throws(HTTPError) -> AccessRole {
        guard let role = snapshot.get(AccessRole.self, name) ?? snapshot.named(AccessRole.self, name).first else {
            throw .noAccessObject
        }
        return role
    }

    // MARK: Changing, on the leader

    nonisolated(nonsending) func change(_ path: String, _ request: HTTPRequest) async throws -> DiscoveryAnswer {
        let (kind, name) = try Self.parts(path)
        let body = try await request.body.collect(upTo: Limits.bodyBytes)
        let id = name.isEmpty ? nil : name
        switch (request.method, kind) {
        case (.put, "policy"):
            let wish = try RequestJSON.decode(PolicyRequest.self, from: body)
            let datacenter = cluster.catalog?.datacenter ?? DiscoveryAPI.datacenter
            let policy = try await update { try $0.put(wish, as: id, in: datacenter) }
            return answer { TokenJSON.write($0.snapshot.sharedPolicy(policy.id) ?? policy, hasRules: true, to: &$1) }
        case (.put, "role"):
            let wish = try RequestJSON.decode(RoleRequest.self, from: body)
            let role = try await update { try $0.put(wish, as: id) }
            return answer { $0.write($0.snapshot.get(AccessRole.self, role.id) ?? role, to: &$1) }
        case (.put, "token"): return try await changeToken(name, body)
        case (.delete, "policy") where id != nil: try await update { try $0.deletePolicy(name) }
        case (.delete, "role") where id != nil: try await update { try $0.deleteRole(name) }
        case (.delete, "token") where id != nil: try await update { $0.delete(try Self.token(name, $0.snapshot)) }
        case (.put, "bootstrap"):
            throw HTTPError(
                .forbidden,
                "Permission denied: ACL bootstrap no longer allowed. 'clusterctl token create' on a manager creates a token with any "
                    + "policy")
        default: throw Self.unsupported
        }
        return DiscoveryAnswer(body: Array("true".utf8))
    }

    /// `PUT token`, `token/ID` and `token/ID/clone`.
    private nonisolated(nonsending) func changeToken(_ path: String, _ body: [UInt8]) async throws -> DiscoveryAnswer {
        var wish = try RequestJSON.decode(TokenRequest.self, from: body)
        let (name, verb) = path.cut(byte: "/")
        if !path.isEmpty, verb == nil {
            let token = try await update { try $0.change(try Self.token(path, $0.snapshot), wish) }
            return answer {
                $0.write($0.snapshot.get(AccessToken.self, token.id) ?? token, secret: TokenRequest.hidden, to: &$1)
            }
        }
        if let verb {
            guard verb == "clone" else { throw Self.unsupported }
            let snapshot = cluster.store.snapshot
            let origin = try Self.token(String(name), snapshot)
            let grant = snapshot.get(TokenGrant.self, origin.id)
            wish.policies = (grant?.policies ?? []).map { AccessLink(id: $0) }
            if !snapshot.ownRules(of: origin).isEmpty { wish.policies?.append(AccessLink(id: origin.id)) }
            wish.roles = grant?.roles.map { AccessLink(id: $0) }
        }
        let (secret, request) = (Identifier.randomHex(bytes: Limits.secretBytes), wish)
        let token = try await update { try $0.create(request, secret: secret) }
        let word = AccessToken.word(id: token.id, secret: secret)
        return answer { $0.write($0.snapshot.get(AccessToken.self, token.id) ?? token, secret: word, to: &$1) }
    }

    private func answer(_ write: (TokenJSON, inout JSONWriter) -> Void) -> DiscoveryAnswer {
        let snapshot = cluster.store.snapshot
        var json = JSONWriter()
        write(TokenJSON(snapshot: snapshot), &json)
        return DiscoveryAnswer(index: snapshot.revision, body: json.bytes)
    }

    /// Writes in several steps where many tokens change. The same call again finishes what a failure has interrupted.
    @discardableResult
    private nonisolated(nonsending) func update<Value>(
        _ body: (inout Transaction) throws -> Value
    ) async throws -> Value {
        let value = try await commit(body)
        // These rights were computed without a policy or role that changed at the same moment. What is stored stays valid if this fails.
        try? await commit { try $0.renewTokens() }
        return value
    }

    /// For policies and roles in the words that Consul's clients look for.
    private static func reason(forName name: String, in table: String) -> String {
        switch table {
        case SharedPolicy.table: "Invalid Policy: A Policy with Name \"\(name)\" already exists"
        case AccessRole.table: "Invalid Role: A Role with Name \"\(name)\" already exists"
        default: "the name '\(name)' is taken"
        }
    }

    private nonisolated(nonsending) func commit<Value>(
        _ body: (inout Transaction) throws -> Value
    ) async throws -> Value {
        var attempt = 1
        while true {
            var transaction = Transaction(cluster.store.snapshot, at: WallClock.now())
            do {
                let value = try body(&transaction)
                try await cluster.store.commit(transaction, through: cluster.proposer)
                return value
            } catch let error as StoreError {
                if let conflict = error.conflict, conflict.reason == .nameTaken {
                    throw HTTPError.refusal(Self.reason(forName: conflict.name ?? "", in: conflict.table))
                }
                guard error.code == .conflict, attempt < Limits.attempts else { throw error }
                attempt += 1
            }
        }
    }
}
