import Model
import Platform
import Stacks
import Synchronization

/// The lines that the rollouts of one term have reported, for clients that follow a release.
public final class RolloutLogs: Sendable {
    private struct Log {
        let id = Identifier.random()
        var lines: [ReleaseProgress.Line] = []
    }

    /// The most lines of one rollout. Later ones are dropped.
    private static let limit = 20_000

    /// By the ID of the release.
    private let logs = Mutex<[String: Log]>([:])

    func add(_ line: ReleaseProgress.Line, to releaseID: String) {
        logs.withLock { logs in
            if logs[releaseID]?.lines.count ?? 0 < Self.limit { logs[releaseID, default: Log()].lines.append(line) }
        }
    }

    func keep(only isKept: (_ releaseID: String) -> Bool) { logs.withLock { $0 = $0.filter { isKept($0.key) } } }

    /// - Parameter position: that of an earlier answer.
    func progress(of release: StackRelease, after position: String?) -> ReleaseProgress {
        logs.withLock { logs in
            guard let log = logs[release.id] else { return ReleaseProgress(release) }
            let seen = position?.after(bytes: log.id + ".").flatMap { Int($0) } ?? 0
            return ReleaseProgress(
                release, lines: Array(log.lines.dropFirst(max(seen, 0))), position: "\(log.id).\(log.lines.count)")
        }
    }
}
