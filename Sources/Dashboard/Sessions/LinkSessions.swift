package import HTTP
package import Platform
import Synchronization

/// The login codes and sessions of `clusterctl dashboard`, in memory. All sessions have the rights of its connection.
package final class LinkSessions: SessionKeeper {
    enum Limits {
        static let codeLifetime: Duration = .seconds(60)
        static let sessionLifetime: Duration = .seconds(12 * 3600)
        /// The maximum number of codes, and of sessions. A further one replaces the oldest.
        static let count = 100
        static let secretBytes = 32
    }

    /// A code or a session. It is found by its SHA-256, so that the time of a lookup tells nothing about it.
    private struct Entry {
        let hash: [UInt8]
        let expiresAt: Timestamp
    }

    package let login = Login.link
    private let state = Mutex<(codes: [Entry], sessions: [Entry])>(([], []))
    private let time: any TimeSource
    private let api: HTTPHandler

    package init(time: any TimeSource, api: @escaping HTTPHandler) { (self.time, self.api) = (time, api) }

    /// A new code for the fragment of a link. It opens one session, within a minute.
    package func makeCode() -> String {
        let code = Identifier.random()
        state.withLock { add(code, for: Limits.codeLifetime, to: &$0.codes) }
        return code
    }

    package func open(with code: String, from peer: HTTPPeer) throws -> String {
        let secret = Identifier.randomHex(bytes: Limits.secretBytes)
        try state.withLock { state in
            guard let index = find(code, in: state.codes) else {
                throw HTTPError(
                    .unauthorized,
                    "this link was used already or is older than a minute. Press Enter in 'clusterctl dashboard' for a new one"
                )
            }
            state.codes.remove(at: index)
            add(secret, for: Limits.sessionLifetime, to: &state.sessions)
        }
        return secret
    }

    package func check(_ secret: String) throws {
        guard state.withLock({ find(secret, in: $0.sessions) }) != nil else { throw HTTPError.noSession }
    }

    package func logIn(step: String, by request: HTTPRequest, as secret: String?) throws -> HTTPResponse {
        throw HTTPError(.notFound, "this dashboard has the permissions of clusterctl, and no accounts")
    }

    package func close(_ secret: String, from peer: HTTPPeer) {
        state.withLock { $0.sessions.removeAll { $0.hash == Digest.sha256(secret) } }
    }

    /// The session ends if the API no longer knows the connection's certificate or token.
    package func send(_ request: HTTPRequest, as secret: String?) async throws -> HTTPResponse {
        let response = try await api(request)
        // `/auth` answers 401 when a registry refuses a login.
        if let secret, response.status == .unauthorized, request.path != "/auth" { close(secret, from: request.peer) }
        return response
    }

    private func add(_ text: String, for lifetime: Duration, to entries: inout [Entry]) {
        entries = entries.suffix(Limits.count - 1) + [Entry(hash: Digest.sha256(text), expiresAt: time.wall + lifetime)]
    }

    private func find(_ text: String, in entries: [Entry]) -> Int? {
        let (hash, now) = (Digest.sha256(text), time.wall)
        return entries.firstIndex { $0.hash == hash && now < $0.expiresAt }
    }
}
