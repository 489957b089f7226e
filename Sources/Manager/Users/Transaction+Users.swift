import Compose
import ControlAPI
import HTTP
import Model
import Platform
import Store

/// The limits of users and sessions.
enum UserLimits {
    static let users = 5_000
    static let browserSession: Duration = .seconds(12 * 3600)
    static let terminalSession: Duration = .seconds(30 * 86_400)
    static let invitation: Duration = .seconds(7 * 86_400)
    /// The sessions of one token, and of one user. A further one ends the oldest.
    static let tokenSessions = 100
    static let userSessions = 30
    /// The hosts that one session is logged in to, and the browsers that one user is known by.
    static let visits = 100
    static let browsers = 20
    static let secretBytes = 32
}

extension Transaction {
    /// Writes a user, and the token with the user's rights.
    ///
    /// - Parameter roles: nil keeps them.
    mutating func save(_ user: User, roles: [Role]? = nil, endingSessions: Bool = false) throws {
        guard snapshot.has(User.self, user.id) || snapshot.count(User.self) < UserLimits.users else {
            throw HTTPError(.conflict, "the cluster has the maximum of \(UserLimits.users) users. Remove some first")
        }
        let blank = AccessToken(of: user)
        var token = get(AccessToken.self, user.id) ?? blank
        token.tokenName = blank.tokenName
        token.roles = roles ?? token.roles
        token.policy = AccessPolicy(user.isDisabled ? [] : token.roles ?? [])
        if endingSessions || user.isDisabled { token.sessions = nil }
        try put(user)
        try put(token)
    }

    mutating func delete(_ user: User) {
        delete(User.self, user.id)
        delete(AccessToken.self, user.id)
    }

    /// Opens a session of the user or the token with this ID.
    mutating func openSession(of id: String, forTerminal: Bool = false) throws -> LoginResult {
        var user = get(User.self, id)
        guard var token = get(AccessToken.self, id), user?.isDisabled != true else {
            throw HTTPError(.forbidden, "this user is disabled. Ask an administrator")
        }
        // The cluster learns only at a login that somebody has left the provider, so these sessions are short.
        let end = now + (forTerminal && user?.subject == nil ? UserLimits.terminalSession : UserLimits.browserSession)
        let secret = Identifier.randomHex(bytes: UserLimits.secretBytes)
        var session = TokenSession(hash: AccessToken.hash(of: secret), expiresAt: min(end, token.expiresAt ?? end))
        session.isForTerminal = forTerminal ? true : nil
        let limit = user == nil ? UserLimits.tokenSessions : UserLimits.userSessions
        token.sessions = (token.sessions ?? []).filter { now < $0.expiresAt }.suffix(limit - 1) + [session]
        try put(token)
        user?.lastLoginAt = now
        if let user { try put(user) }
        return LoginResult(
            secret: AccessToken.word(id: id, secret: secret), name: user?.userName ?? token.holder,
            expiresAt: session.expiresAt)
    }

    /// Ends the session whose secret has this hash, with its visits.
    mutating func endSession(_ hash: String, of id: String) throws {
        guard var token = get(AccessToken.self, id) else { return }
        token.sessions?.removeAll { $0.hash == hash }
        try put(token)
    }
}

extension Snapshot {
    /// A user as the API shows it.
    func detail(of user: User, at now: Timestamp) -> UserDetail {
        UserDetail(user, roles: get(AccessToken.self, user.id)?.roles ?? [], at: now)
    }
}
