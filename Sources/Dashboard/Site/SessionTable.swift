import HTTP
import Platform
import Synchronization

/// The login codes and sessions of one site, in memory. Both are looked up by their SHA-256, so that the time of a lookup tells
/// nothing about them.
final class SessionTable: Sendable {
    enum Limits {
        static let codeLifetime: Duration = .seconds(60)
        static let sessionLifetime: Duration = .seconds(12 * 3600)
        /// Unused codes. A further one replaces the oldest.
        static let codes = 16
        /// Sessions of one token, or of all links. A further one ends the oldest.
        static let sessionsOfOneUser = 100
        static let sessions = 10_000
        /// Between two checks of an open stream's expiry. The monotonic clock stands still while a laptop sleeps.
        static let expiryCheck: Duration = .seconds(60)
    }

    /// One login of a browser.
    struct Session: Sendable {
        fileprivate let key: [UInt8]
        /// The access token that it was opened with; nil for a link.
        let token: String?
        let expiresAt: Timestamp
    }

    private struct State {
        /// The oldest first.
        var codes: [(key: [UInt8], expiresAt: Timestamp)] = []
        var sessions: [[UInt8]: Session] = [:]
        var streams: [UInt64: (session: [UInt8], end: Signal)] = [:]
        var lastStream: UInt64 = 0

        mutating func end(_ key: [UInt8]) {
            sessions[key] = nil
            for stream in streams.values where stream.session == key { stream.end.wake() }
        }
    }

    private static let secretBytes = 32
    private static let noSession = HTTPError(.unauthorized, "you are not logged in, or your session has ended")

    private let state = Mutex(State())
    private let time: any TimeSource

    init(time: any TimeSource) { self.time = time }

    /// A new code for `redeem`.
    func makeCode() -> String {
        let code = Identifier.random()
        let entry = (Digest.sha256(code), time.wall + Limits.codeLifetime)
        state.withLock { $0.codes = $0.codes.suffix(Limits.codes - 1) + [entry] }
        return code
    }

    /// Uses up a code. False if it is unknown, used or expired.
    func redeem(_ code: String) -> Bool {
        let (key, now) = (Digest.sha256(code), time.wall)
        return state.withLock { state in
            state.codes.firstIndex { $0.key == key }.map { now < state.codes.remove(at: $0).expiresAt } ?? false
        }
    }

    /// - Throws: `HTTPError` 429 if the table is full.
    func open(token: String?) throws -> (secret: String, expiresAt: Timestamp) {
        let (secret, now) = (Identifier.randomHex(bytes: Self.secretBytes), time.wall)
        let session = Session(key: Digest.sha256(secret), token: token, expiresAt: now + Limits.sessionLifetime)
        try state.withLock { state in
            state.sessions = state.sessions.filter { now < $0.value.expiresAt }
            let own = state.sessions.values.filter { $0.token == token }
            if own.count >= Limits.sessionsOfOneUser, let oldest = own.min(by: { $0.expiresAt < $1.expiresAt }) {
                state.end(oldest.key)
            }
            guard state.sessions.count < Limits.sessions else {
                throw HTTPError(.tooManyRequests, "this manager has too many dashboard sessions. Use another manager")
            }
            state.sessions[session.key] = session
        }
        return (secret, session.expiresAt)
    }

    /// - Throws: `HTTPError` 401 if no session has this secret now.
    func find(_ secret: String?) throws(HTTPError) -> Session {
        let key = Digest.sha256(secret ?? "")
        guard let session = state.withLock({ $0.sessions[key] }), time.wall < session.expiresAt else {
            throw Self.noSession
        }
        return session
    }

    /// Ends a session and cancels its streams.
    func end(_ session: Session) { state.withLock { $0.end(session.key) } }

    /// Runs a stream, and cancels it when its session ends.
    ///
    /// - Throws: what `stream` throws, or `HTTPError` 401.
    func run(during session: Session, _ stream: @escaping @Sendable () async throws -> Void) async throws {
        let end = Signal()
        let number = state.withLock { state in
            if state.sessions[session.key] == nil { end.wake() }
            state.lastStream += 1
            state.streams[state.lastStream] = (session.key, end)
            return state.lastStream
        }
        defer { state.withLock { $0.streams[number] = nil } }
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await stream() }
            group.addTask { for await _ in end.wakes { throw Self.noSession } }
            group.addTask { [time] in
                while time.wall < session.expiresAt { try await time.sleep(for: Limits.expiryCheck) }
                throw Self.noSession
            }
            defer { group.cancelAll() }
            try await group.next()
        }
    }
}
