import DockerAPI
import Platform
import Synchronization

/// The exec sessions of all containers, by their IDs.
final class ExecSessions: Sendable {
    /// As long as Docker keeps a session whose process has ended.
    static let retention: Duration = .seconds(300)
    static let limit = 4096

    private let time: any TimeSource
    private let sessions = Mutex<[String: ExecSession]>([:])

    init(time: any TimeSource) { self.time = time }

    /// Adds a session. Ended sessions make room: the old ones from a quarter of the limit, all of them at the limit.
    func create(
        _ specification: ExecSpecification, in container: String, keys: DetachKeys?, size: TerminalSize?
    ) throws -> ExecSession {
        let session = ExecSession(specification, in: container, keys: keys, size: size, time: time)
        let now = time.monotonic
        try sessions.withLock { sessions in
            if sessions.count >= Self.limit / 4 {
                sessions = sessions.filter { !$1.hadEnded(at: now - Self.retention) }
            }
            if sessions.count >= Self.limit { sessions = sessions.filter { !$1.hadEnded(at: now) } }
            guard sessions.count < Self.limit else {
                throw EngineError(.conflict, "\(sessions.count) exec sessions are open already")
            }
            sessions[session.id] = session
        }
        return session
    }

    func find(_ id: String) throws -> ExecSession {
        guard let session = sessions.withLock({ $0[id] }) else {
            throw EngineError(.notFound, "No such exec instance: \(id.prefix(200))")
        }
        return session
    }

    /// The IDs of a container's sessions that have not ended.
    func open(in container: String) -> [String] {
        let now = time.monotonic
        return sessions.withLock { $0.values.filter { $0.containerID == container && !$0.hadEnded(at: now) } }
            .map(\.id).sorted()
    }

    /// Drops the sessions of a removed container.
    func forget(container: String) { sessions.withLock { $0 = $0.filter { $1.containerID != container } } }
}
