import ControlAPI
import Curl
import HTTP
import Logins
import Model
import Planning
import Platform
import Store

/// The two steps of a login through the OpenID provider.
struct ProviderLogin {
    /// The browser's secret must be too long to guess.
    private static let leastSecretBytes = 32

    let call: LoginCall

    private var api: ClusterAPI { call.api }

    /// The provider's name for the login page; nil if there is none.
    var title: String? { api.snapshot.providerSettings.flatMap { $0.title ?? WebAddress($0.issuer ?? "")?.host } }

    /// The provider's address at which the browser logs in.
    func begin() async throws -> String {
        let (client, endpoints) = try await api.logins.provider(
            try settings(), in: api.snapshot, at: api.clock.monotonic)
        return client.authorizationURL(at: endpoints, secret: try secret())
    }

    /// Asks the provider who has logged in, creates or updates that user, and opens a session.
    func end() async throws -> LoginResult {
        let (settings, buckets) = (try settings(), [call.address, .provider])
        let (client, endpoints) = try await api.logins.provider(settings, in: api.snapshot, at: api.clock.monotonic)
        try api.logins.beginAttempt(in: buckets, at: api.clock.monotonic)
        let identity = try await client.identity(
            code: call.form.code ?? "", state: call.form.state ?? "", secret: try secret(), at: endpoints, now: api.now)
        let result = try await api.update { transaction -> LoginResult? in
            let user = try Self.user(of: identity, at: settings.issuer ?? "", in: transaction)
            return try transaction.applyRules(to: user) ? try transaction.openSession(of: user.id) : nil
        }
        guard let result else {
            let groups =
                identity.groups.isEmpty
                ? "no groups" : "the groups " + identity.groups.prefix(10).joined(separator: ", ")
            throw HTTPError(
                .forbidden,
                "no rule admits \(identity.email), for whom the provider names \(groups). Ask an administrator")
        }
        api.logins.forgiveAttempt(in: buckets)
        return result
    }

    /// The subject identifies a person, because a mail address can change or pass to somebody else.
    private static func user(of identity: ProviderIdentity, at issuer: String, in transaction: Transaction) throws
        -> User
    {
        let subject = "\(issuer) \(identity.subject)"
        guard transaction.snapshot.named(User.self, identity.email).allSatisfy({ $0.subject == subject }) else {
            throw HTTPError(
                .forbidden,
                "another account of the provider has used the address \(identity.email). "
                    + "An administrator can free it with 'clusterctl user rm \(identity.email)'")
        }
        var user =
            transaction.snapshot.all(User.self) { $0.subject == subject }.first
            ?? User(id: Identifier.random(), createdAt: transaction.now, name: identity.email)
        user.subject = subject
        user.userName = identity.email
        user.email = identity.email
        user.domain = identity.domain
        user.groups = identity.groups
        return user
    }

    private func settings() throws -> LoginProvider.Settings {
        guard let settings = api.snapshot.providerSettings else {
            throw Refusal(.notFound, "the cluster has no login provider")
        }
        return settings
    }

    private func secret() throws -> String {
        guard let secret = call.form.secret, secret.utf8.count >= Self.leastSecretBytes else {
            throw Refusal(.invalid, "this login was started in another browser or tab. Log in again")
        }
        return secret
    }
}
