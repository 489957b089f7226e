package import HTTP
package import Model
import Planning
package import Platform
package import Store
import Synchronization

/// The answer to `GET /cluster/changes`: a snapshot of what the caller may read, then its changes (docs/design/dashboard.md).
package struct ChangeStream: Sendable {
    struct Limits: Sendable {
        /// Changes that wait for a reader. Beyond that it is cut off, and catches up with a new snapshot.
        var backlog = 50_000
        /// Between two readings of the Raft group, which has no change feed.
        static let groupCheck: Duration = .seconds(1)
        /// Between two `Leader` lines that only show that the stream is alive.
        static let heartbeat: Duration = .seconds(10)
        /// The pause after a batch of changes, in which the next one collects.
        static let pause: ClosedRange<Duration> = Duration.milliseconds(30)...Duration.seconds(2)
        /// Within that range, the pause is so many times the work on the batch. Many readers of a busy cluster then slow each other
        /// down, and not the planners.
        static let pauseFactor = 4
    }

    /// The input of the writing task, which the two others fill.
    private final class Inbox: Sendable {
        let changes = Mutex<[Change]>([])
        let managers = Mutex<[String: ManagerStatus]>([:])
        let signal = Signal()
    }

    private struct ReaderTooSlow: Error {}

    var limits = Limits()
    private let store: Store
    private let time: any TimeSource
    private let managers: @Sendable () async -> [String: ManagerStatus]?

    /// - Parameter managers: their parts in the Raft group, by node ID. Nil ends the stream: this node is no longer a manager.
    package init(
        store: Store, time: any TimeSource, managers: @escaping @Sendable () async -> [String: ManagerStatus]?
    ) {
        self.store = store
        self.time = time
        self.managers = managers
    }

    /// - Throws: `Refusal` if the caller's token is gone.
    package func response(to request: HTTPRequest) throws -> HTTPResponse {
        let tokenID = request.headers[AccessToken.callerField]
        _ = try AccessView(store.snapshot, tokenID: tokenID)
        return HTTPResponse(
            headers: ["Content-Type": "application/x-ndjson"], body: .stream { try await run(as: tokenID, to: $0) })
    }

    /// Ends with the first of its three tasks.
    private func run(as tokenID: String?, to writer: HTTPBodyWriter) async throws {
        guard let first = await managers() else { return }
        let inbox = Inbox()
        inbox.managers.withLock { $0 = first }
        // The snapshot is taken after this, so no change is missed.
        let feed = store.watch(limit: limits.backlog).1
        defer { feed.cancel() }
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await collect(feed, in: inbox) }
            group.addTask { try await followGroup(in: inbox) }
            // Not on the API's event loop, which the encoding of a large snapshot would block.
            group.addTask(executorPreference: globalConcurrentExecutor) {
                try await write(from: inbox, as: tokenID, to: writer)
            }
            defer { group.cancelAll() }
            try await group.next()
        }
    }

    /// Runs beside the writing task, so that it can cut off a reader on which that task is stuck.
    private func collect(_ feed: ChangeFeed, in inbox: Inbox) async throws {
        for await event in feed {
            guard case .changes(_, let all) = event else { throw ReaderTooSlow() }
            let changes = all.filter(ChangedObjects.concernsReaders)
            guard !changes.isEmpty else { continue }
            let waiting = inbox.changes.withLock { waiting in
                waiting += changes
                return waiting.count
            }
            guard waiting <= limits.backlog else { throw ReaderTooSlow() }
            inbox.signal.wake()
        }
    }

    private func followGroup(in inbox: Inbox) async throws {
        while true {
            try await time.sleep(for: Limits.groupCheck)
            guard let present = await managers() else { return }
            inbox.managers.withLock { $0 = present }
            inbox.signal.wake()
        }
    }

    /// Returns when the caller's rights have changed.
    private func write(from inbox: Inbox, as tokenID: String?, to writer: HTTPBodyWriter) async throws {
        var reader = ReaderState(tokenID: tokenID)
        let policy = try await writeSnapshot(&reader, managers: inbox.managers.withLock { $0 }, as: tokenID, to: writer)
        var lastHeartbeat = time.monotonic
        for await _ in inbox.signal.wakes {
            let (begin, leader) = (time.monotonic, reader.leader)
            let changes = inbox.changes.withLock { exchange(&$0, with: []) }
            guard var lines = lines(for: changes, inbox, &reader, as: tokenID, with: policy) else { return }
            if reader.leader != leader || begin - lastHeartbeat >= Limits.heartbeat {
                lines.append(.leader(reader.leader))
                lastHeartbeat = begin
            }
            let bytes = try lines.flatMap(Self.encode)
            let pause = (time.monotonic - begin) * Limits.pauseFactor
            try await writer.write(bytes)
            guard !changes.isEmpty else { continue }
            try await time.pause(for: min(max(pause, Limits.pause.lowerBound), Limits.pause.upperBound))
        }
    }

    /// Nil if the caller no longer has this policy.
    private func lines(
        for changes: [Change], _ inbox: Inbox, _ reader: inout ReaderState, as tokenID: String?,
        with policy: AccessPolicy?
    ) -> [ChangeLine]? {
        guard let view = try? AccessView(store.snapshot, tokenID: tokenID), view.policy == policy else { return nil }
        var changed = ChangedObjects()
        changed.add(changes, view)
        return reader.lines(for: changed, managers: inbox.managers.withLock { $0 }, in: view)
    }

    /// - Returns: the policy that the snapshot was filtered by.
    private func writeSnapshot(
        _ reader: inout ReaderState, managers: [String: ManagerStatus], as tokenID: String?, to writer: HTTPBodyWriter
    ) async throws -> AccessPolicy? {
        let view = try AccessView(store.snapshot, tokenID: tokenID)
        let overview = reader.lines(for: .overview(of: view.snapshot), managers: managers, in: view)
        for line in [.leader(reader.leader)] + overview + [.mark(.overview)] {
            try await writer.write(Self.encode(line))
        }
        let tasks = ChangedObjects(tasks: Set(view.snapshot.all(ClusterTask.self).map(\.id)))
        for line in reader.lines(for: tasks, managers: managers, in: view) + [.mark(.complete)] {
            try await writer.write(Self.encode(line))
        }
        return view.policy
    }

    private static func encode(_ line: ChangeLine) throws -> [UInt8] {
        try JSON.encode(line) + [UInt8(ascii: "\n")]
    }
}
