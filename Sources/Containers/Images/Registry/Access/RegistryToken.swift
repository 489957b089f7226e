import Platform

/// A token that a registry's token server gave out (distribution spec, token authentication).
struct RegistryToken: Sendable {
    /// As long as a token is good whose answer does not say it.
    private static let defaultLife = Duration.seconds(60)
    /// Tokens are renewed so long before they end: a request is under way meanwhile.
    private static let margin = Duration.seconds(10)

    let value: String
    /// On the monotonic clock.
    let endsAt: Duration
    /// A new identity token, where one was asked for.
    let identityToken: String?

    private struct Answer: Decodable {
        var token: String?
        /// The name that OAuth 2 gives it.
        var accessToken: String?
        var refreshToken: String?
        /// Seconds.
        var life: Double?

        enum CodingKeys: String, CodingKey {
            case token
            case accessToken = "access_token"
            case refreshToken = "refresh_token"
            case life = "expires_in"
        }
    }

    /// Reads the token server's answer; nil if there is no token in it.
    init?(_ bytes: [UInt8], now: Duration) {
        guard let answer = try? JSON.decodeLeniently(Answer.self, from: bytes),
            let value = answer.token.flatMap({ $0.isEmpty ? nil : $0 }) ?? answer.accessToken, !value.isEmpty
        else { return nil }
        self.value = value
        identityToken = answer.refreshToken
        let life = answer.life.map { Duration.seconds(min(max($0, 0), 86_400 * 365)) } ?? Self.defaultLife
        endsAt = now + max(life - Self.margin, life / 2)
    }
}
