import Access
import ControlAPI
import HTTP
import Logins
import Model
import Planning
import Platform
import Store

/// `/cluster/users`: administrators add, change and remove users.
enum UserRoutes {
    private enum Limits {
        static let nameBytes = 63
        static let groups = 100
    }

    static func register(in leader: inout LeaderRoutes) {
        let rights = RouteRights.admin(.cluster, .all)
        leader.get("/cluster/users", rights.unaudited) { api, _ in
            let snapshot = api.snapshot
            return try .json(
                snapshot.all(User.self).sorted { $0.userName < $1.userName }.map {
                    snapshot.detail(of: $0, at: api.now())
                })
        }
        leader.post("/cluster/users", rights.auditingName) { api, request in
            try .json(await add(try await request.decode(UserRequest.self), api), status: .created)
        }
        leader.post("/cluster/users/{name}", rights) { api, request in
            let changes = try await request.decode(UserRequest.self)
            return try .json(await api.update { try apply(changes, to: try find(request, in: $0.snapshot), &$0) })
        }
        leader.delete("/cluster/users/{name}", rights) { api, request in
            let removed = try await api.update { transaction in
                let user = try find(request, in: transaction.snapshot)
                defer { transaction.delete(user) }
                return transaction.snapshot.detail(of: user, at: transaction.now)
            }
            return try .json(removed)
        }
    }

    private static func find(_ request: HTTPRequest, in snapshot: Snapshot) throws -> User {
        let name = try request.capture("name")
        guard let user = snapshot.named(User.self, name.lowercased()).first else {
            throw Refusal(.notFound, "user \(name.prefix(200)) not found. 'clusterctl user ls' lists the users")
        }
        return user
    }

    private static func add(_ request: UserRequest, _ api: ClusterAPI) async throws -> UserDetail {
        let name = request.name ?? ""
        guard (1...Limits.nameBytes).contains(name.utf8.count), name.utf8.first?.isAlphanumeric == true,
            name.utf8.allSatisfy({ $0.isAlphanumeric || "-._".utf8.contains($0) }), name == name.lowercased(),
            Bool(name) == nil
        else {
            throw Refusal(
                .invalid,
                "the name of a user has up to \(Limits.nameBytes) lower-case letters, digits and - . _. Use --email for an email address"
            )
        }
        guard request.role != nil else { throw Refusal(.invalid, "a user needs a role") }
        var changes = request
        changes.resets = true
        return try await api.update { transaction in
            guard transaction.snapshot.named(User.self, name).isEmpty else {
                throw HTTPError(
                    .conflict,
                    "user \(name) already exists. 'clusterctl user update \(name) --reset' makes a new invitation")
            }
            return try apply(
                changes, to: User(id: Identifier.random(), createdAt: transaction.now, name: name), &transaction)
        }
    }

    private static func apply(_ changes: UserRequest, to former: User, _ transaction: inout Transaction) throws
        -> UserDetail
    {
        try check(changes, of: former)
        var user = former
        if let email = changes.email { user.email = email.isEmpty ? nil : email }
        user.groups = changes.groups.map { Set($0).sorted() } ?? user.groups
        user.isDisabled = changes.isDisabled ?? user.isDisabled
        let secret = changes.resets == true ? Identifier.randomHex(bytes: UserLimits.secretBytes) : nil
        if let secret {
            user.password = nil
            user.secondFactor = nil
            user.browsers = []
            user.invitation = .init(
                hash: AccessToken.hash(of: secret), expiresAt: transaction.now + UserLimits.invitation)
        }
        try transaction.save(user, roles: changes.role.map { [$0] }, endingSessions: secret != nil)
        var detail = transaction.snapshot.detail(of: user, at: transaction.now)
        detail.invitation = secret.map { "#invitation=\(user.id)-\($0)" }
        detail.dashboard = transaction.snapshot.proxySettings.dashboardURL
        return detail
    }

    private static func check(_ changes: UserRequest, of user: User) throws(Refusal) {
        guard
            user.subject == nil
                || changes.role == nil && changes.email == nil && changes.groups == nil && changes.resets != true
        else {
            throw Refusal(
                .invalid,
                "\(user.userName) logs in through the provider, and can only be disabled or enabled here. "
                    + "'clusterctl user provider --rule' sets the roles of such users")
        }
        try changes.role?.check()
        if let email = changes.email, !email.isEmpty, !ProviderIdentity.isEmail(email) {
            throw Refusal(.invalid, "'\(email.prefix(80))' is not a single email address in ASCII")
        }
        guard let groups = changes.groups else { return }
        guard groups.count <= Limits.groups,
            groups.allSatisfy({ ProviderIdentity.isGroup($0) && !$0.contains(byte: ",") })
        else {
            throw Refusal(.invalid, "a user can have \(Limits.groups) groups, each one line of text without a comma")
        }
    }
}
