import Discovery
import DockerAPI
import HTTP
import Model
import Planning
import Platform
import Store

/// The tokens that the cluster has, and the certificates that it has taken back, as this manager knows them.
struct AccessTokens: Sendable {
    /// By id.
    let tokens: [String: AccessToken]
    /// Serial numbers of clients' certificates.
    var revoked: Set<String> = []
    let now: Timestamp
    /// Reads the state of the cluster. Only the limits of tokens with labels need it.
    var state: @Sendable () -> Snapshot? = { nil }
    /// The number of tokens that hold the rights of users. These do not turn on the access control of the discovery port.
    var userCount = 0

    /// The state as the holder of a token sees it; nil if the token is gone.
    func view(ofToken id: String) -> AccessView? { state().flatMap { try? AccessView($0, tokenID: id) } }

    /// The word that a request shows; on the discovery API in Consul's places, too.
    static func word(of request: HTTPRequest) -> String? {
        if DiscoveryAPI.serves(request.path) { return DiscoveryAPI.token(of: request) }
        let parts = (request.headers["Authorization"] ?? "").split(byte: " ", maxSplits: 1)
        return parts.count == 2 && parts[0].lowercased() == "bearer" ? String(parts[1]) : nil
    }

    /// The token of a word.
    ///
    /// - Throws: `HTTPError` 403 for one that is none, or has ended.
    func find(_ word: String) throws(HTTPError) -> AccessToken {
        guard let (id, secret) = AccessToken.parts(of: word), let token = tokens[id],
            token.isProved(by: secret, now: now)
        else { throw Self.unknown }
        return token
    }

    /// The caller whose session has this secret; nil if the session has ended, or is of the other kind.
    func caller(ofSession word: String, inTerminal: Bool = false) -> Caller? {
        guard let (id, secret) = AccessToken.parts(of: word), let token = tokens[id],
            let session = token.session(AccessToken.hash(of: secret), now: now),
            session.isForTerminal ?? false == inTerminal
        else { return nil }
        return Caller(token, session: session)
    }

    static let unknown = HTTPError(
        .forbidden, "Permission denied: the token is unknown or expired", reason: ErrorReason.unknownToken)

    /// The first words are Consul's, and clients look for them.
    private static let unknownToConsul = HTTPError(
        .forbidden, "ACL not found: the token is unknown or expired")

    /// The caller of the discovery port, known by a token only; nil while everybody may do everything there.
    func caller(onDiscoveryPort request: HTTPRequest) throws(HTTPError) -> Caller? {
        guard tokens.count > userCount else { return nil }
        if let word = Self.word(of: request) {
            do { return Caller(try find(word)).withStackKeys(for: request) { self } } catch {
                throw Self.unknownToConsul
            }
        }
        return anonymous.map { Caller($0) }
    }

    /// The token whose policy holds for callers of the discovery port without a token.
    var anonymous: AccessToken? { tokens.values.first { $0.tokenName == AccessToken.anonymous } }
}
