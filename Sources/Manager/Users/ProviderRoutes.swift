import Access
import Channels
import ControlAPI
import HTTP
import Logins
import Model
import Planning
import Platform
import Store

/// `/cluster/login-provider`: the settings of the OpenID provider.
enum ProviderRoutes {
    private enum Limits {
        static let rules = 200
        static let textBytes = 1024
        /// Users that one command changes. Each has two rows.
        static let batch = 50
    }

    static func register(in leader: inout LeaderRoutes) {
        let (path, rights) = ("/cluster/login-provider", RouteRights.admin(.cluster, .all))
        leader.get(path, rights.unaudited) { api, _ in try .json(detail(api.snapshot)) }
        leader.post(path, rights) { api, request in
            try .json(await update(by: try await request.decode(LoginProvider.Settings.self), api))
        }
        leader.delete(path, rights) { api, _ in
            try await api.update { $0.delete(LoginProvider.self, LoginProvider.onlyID) }
            try await applyRules(api)
            return HTTPResponse(.noContent)
        }
    }

    private static func detail(_ snapshot: Snapshot) -> LoginProvider.Detail {
        var detail = LoginProvider.Detail()
        detail.settings = snapshot.providerSettings
        detail.settings?.clientSecret = nil
        detail.redirectURI = snapshot.providerRedirectURI
        return detail
    }

    private static func update(by changes: LoginProvider.Settings, _ api: ClusterAPI) async throws
        -> LoginProvider.Detail
    {
        let former = api.snapshot.providerSettings
        let settings = try checked(merging(changes, into: former))
        // Rules can be changed while the provider is down.
        let isSameServer = former?.issuer == settings.issuer && former?.roots == settings.roots
        let offered =
            isSameServer ? [] : try await api.logins.provider(settings, in: api.snapshot, at: nil).endpoints.scopes
        try await api.update { transaction in
            var provider =
                transaction.get(LoginProvider.self, LoginProvider.onlyID)
                ?? LoginProvider(settings, createdAt: transaction.now)
            provider.settings = try checked(merging(changes, into: transaction.snapshot.providerSettings))
            try transaction.put(provider)
        }
        var detail = detail(api.snapshot)
        let removed = try await applyRules(api)
        if removed > 0 { detail.warnings.append("users that no rule admits any more were removed: \(removed)") }
        if settings.rules?.isEmpty != false {
            detail.warnings.append("nobody can log in through the provider until it has a --rule")
        }
        if offered.contains("groups"), settings.scopes == nil,
            settings.rules?.contains(where: { $0.kind == .group }) == true
        {
            detail.warnings.append("the provider offers the scope 'groups'. If no groups arrive, add --scope groups")
        }
        return detail
    }

    private static func merging(_ changes: LoginProvider.Settings, into former: LoginProvider.Settings?)
        -> LoginProvider.Settings
    {
        var next = former ?? LoginProvider.Settings()
        // The secret must not go to another server.
        if changes.issuer ?? next.issuer != next.issuer { next.clientSecret = nil }
        for path in [\LoginProvider.Settings.issuer, \.clientID, \.clientSecret, \.title, \.groupsClaim, \.roots] {
            if let text = changes[keyPath: path] { next[keyPath: path] = text.isEmpty ? nil : text }
        }
        if let scopes = changes.scopes { next.scopes = scopes.isEmpty ? nil : scopes }
        next.rules = changes.rules ?? next.rules
        return next
    }

    private static func checked(_ settings: LoginProvider.Settings) throws -> LoginProvider.Settings {
        guard settings.issuer != nil, settings.clientID != nil else {
            throw Refusal(.invalid, "a provider needs --issuer and --client-id")
        }
        let rules = settings.rules ?? []
        let texts =
            [settings.issuer, settings.clientID, settings.clientSecret, settings.title, settings.groupsClaim]
            .compactMap(\.self)
            + rules.map(\.value) + [settings.scopes?.joined(separator: " ") ?? "-"]
        let isLine = { (text: String) in
            (1...Limits.textBytes).contains(text.utf8.count) && text.utf8.allSatisfy { $0 >= 0x20 }
        }
        guard texts.allSatisfy(isLine), rules.count <= Limits.rules else {
            throw Refusal(
                .invalid,
                "a provider can have \(Limits.rules) rules, and each setting must be one line of 1 to \(Limits.textBytes) bytes"
            )
        }
        if let roots = settings.roots, (try? Certificate.all(pem: Array(roots.utf8)))?.isEmpty != false {
            throw Refusal(.invalid, "the roots of the provider must be certificates in PEM")
        }
        for rule in rules { try rule.role.check() }
        return settings
    }

    /// Gives the provider's users the roles of the present rules, and removes those without any. Disabled users stay.
    ///
    /// - Returns: the number of removed users.
    @discardableResult
    private static func applyRules(_ api: ClusterAPI) async throws -> Int {
        var (pending, removed) = (api.snapshot.all(User.self) { $0.subject != nil }.map(\.id)[...], 0)
        while !pending.isEmpty {
            removed += try await api.update { transaction in
                var count = 0
                for user in pending.prefix(Limits.batch).compactMap({ transaction.get(User.self, $0) }) {
                    count += try transaction.applyRules(to: user) || user.isDisabled ? 0 : 1
                }
                return count
            }
            pending = pending.dropFirst(Limits.batch)
        }
        return removed
    }
}

extension Transaction {
    /// Writes a user of the provider with the roles that its rules give. False if there are none.
    mutating func applyRules(to user: User) throws -> Bool {
        let settings = snapshot.providerSettings
        let isOwn = user.subject?.hasPrefix(bytes: "\(settings?.issuer ?? "") ") == true
        let roles = isOwn ? settings?.roles(of: user) ?? [] : []
        if roles.isEmpty, !user.isDisabled { delete(user) } else { try save(user, roles: roles) }
        return !roles.isEmpty
    }
}

extension Snapshot {
    var providerSettings: LoginProvider.Settings? { read(LoginProvider.self, LoginProvider.onlyID, \.settings) }

    /// Where the provider sends browsers back to; nil if the dashboard has no host name.
    var providerRedirectURI: String? { proxySettings.dashboardURL.map { $0 + "login/callback" } }
}
