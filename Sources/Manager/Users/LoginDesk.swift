import Curl
import HTTP
import Logins
import Model
import Planning
public import Platform
import Store
import Synchronization

/// What the leader keeps in memory for logins: failed attempts, codes that wait to be exchanged, and the provider's addresses.
/// A new leader begins without them.
public final class LoginDesk: Sendable {
    /// Passes the login of a browser on to one host, or to a terminal.
    struct Code: Sendable {
        let tokenID: String
        /// The hash of the browser's session.
        let session: String
        /// Nil for a terminal.
        let host: RouteHost?
        /// The hash of a secret that only the receiver has.
        let challenge: String
        let expiresAt: Timestamp
    }

    private enum Limits {
        /// The codes of one user that wait. A further one replaces the oldest.
        static let codes = 30
        static let endpoints: Duration = .seconds(600)
    }

    private struct State {
        var attempts = LoginAttempts()
        /// The codes that are not redeemed yet, by their hashes.
        var codes: [String: Code] = [:]
        var provider: (settings: LoginProvider.Settings, endpoints: OpenIDClient.Endpoints, at: Duration)?
    }

    let passwords: PasswordHasher
    private let send: OpenIDClient.Send
    private let state = Mutex(State())

    /// A desk that reaches the provider over the network.
    ///
    /// - Parameters:
    ///   - proxy: the URL of the HTTP proxy that leads to the provider; empty for none.
    ///   - withoutProxy: hosts that are reached directly, with commas between them.
    public convenience init(proxy: PrivateURL = "", withoutProxy: String = "") {
        let pool = TransferPool()
        self.init(cost: PassphraseSeal.defaultCost) { request, roots in
            var settings = TransferSettings()
            settings.proxy = proxy
            settings.withoutProxy = withoutProxy
            settings.authorities = Array((roots ?? "").utf8)
            return try await pool.send(request, settings)
        }
    }

    init(cost: Int, send: @escaping OpenIDClient.Send) {
        passwords = PasswordHasher(cost: cost)
        self.send = send
    }

    /// Counts an attempt.
    ///
    /// - Throws: `HTTPError` 429 that says how long to wait.
    func beginAttempt(in buckets: [LoginAttempts.Bucket], at now: Duration) throws {
        guard let wait = state.withLock({ $0.attempts.begin(in: buckets, at: now) }) else { return }
        let seconds = wait.components.seconds + 1
        throw HTTPError(
            .tooManyRequests, "too many logins have failed. Try again in \(seconds) seconds",
            headers: ["Retry-After": "\(seconds)"])
    }

    /// Takes back an attempt that has succeeded.
    func forgiveAttempt(in buckets: [LoginAttempts.Bucket]) { state.withLock { $0.attempts.forgive(in: buckets) } }

    /// Keeps a code, and returns its text.
    func issue(_ code: Code, at now: Timestamp) -> String {
        let text = Identifier.random()
        state.withLock { state in
            state.codes = state.codes.filter { now < $0.value.expiresAt }
            let own = state.codes.filter { $0.value.tokenID == code.tokenID }
            if own.count >= Limits.codes, let oldest = own.min(by: { $0.value.expiresAt < $1.value.expiresAt }) {
                state.codes[oldest.key] = nil
            }
            state.codes[AccessToken.hash(of: text)] = code
        }
        return text
    }

    /// The code of this text, if it is for this host and this secret. Any attempt uses it up.
    func redeem(_ text: String, for host: RouteHost?, secret: String, at now: Timestamp) -> Code? {
        guard let code = state.withLock({ $0.codes.removeValue(forKey: AccessToken.hash(of: text)) }) else {
            return nil
        }
        return code.host == host && code.challenge == AccessToken.hash(of: secret) && now < code.expiresAt ? code : nil
    }

    /// The client of a provider, with its addresses.
    ///
    /// - Parameter now: nil reads the addresses again, and does not count as an attempt.
    func provider(_ settings: LoginProvider.Settings, in snapshot: Snapshot, at now: Duration?) async throws -> (
        client: OpenIDClient, endpoints: OpenIDClient.Endpoints
    ) {
        guard let redirectURI = snapshot.providerRedirectURI else {
            throw Refusal(
                .invalid,
                "a provider needs a host name for the dashboard. Run 'clusterctl proxy update --dashboard-host HOST' first"
            )
        }
        let client = OpenIDClient(settings, redirectURI: redirectURI, send: send)
        guard let now else { return (client, try await client.endpoints()) }
        if let known = state.withLock({ $0.provider }), known.settings == settings, now - known.at < Limits.endpoints {
            return (client, known.endpoints)
        }
        try beginAttempt(in: [.provider], at: now)
        let endpoints = try await client.endpoints()
        state.withLock { $0.provider = (settings, endpoints, now) }
        return (client, endpoints)
    }
}
