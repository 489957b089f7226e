import Engine
public import HTTP
import LogStore
public import Model
import Platform
public import Proxy
import Synchronization

/// Keeps the output of a node's tasks and the requests of its proxy beyond their lives, and answers the leader's searches.
///
/// It reads the files that conmon and HAProxy write, so neither ever waits for it.
public actor LogKeeper {
    private enum Limits {
        /// The time between two rounds, and that while a task writes `busyBytes` in one. Rotation would remove its lines soon.
        static let pause: Duration = .seconds(2)
        static let busyPause: Duration = .milliseconds(200)
        static let busyBytes = 1 << 20
        static let searches = 16
    }

    /// The collector, for threads of their own. `turn` keeps more than one from waiting for the lock.
    private final class Shared: Sendable {
        let collector = Mutex<LogCollector?>(nil)
    }

    private let directory: String
    private let retention: LogRetention
    private let engine: NodeEngine
    private let shared = Shared()
    private let turn = Gate(width: 1)
    /// Searches take turns, so that they use one core together.
    private let searchTurn = Gate(width: 1)
    private var searches = 0
    private var sources: (worker: Worker, proxy: NodeProxy)?
    private var hasFailed = false
    private let log = Logger("logs")

    init(engine: NodeEngine, retention: LogRetention) {
        directory = engine.configuration.dataDirectory + "/logs"
        self.retention = retention
        self.engine = engine
    }

    /// Collects lines until it is cancelled.
    public func run(_ worker: Worker, _ proxy: NodeProxy) async {
        sources = (worker, proxy)
        await ControlLoop(to: "keep logs", on: engine.time).run {
            await collect() >= Limits.busyBytes ? Limits.busyPause : Limits.pause
        }
    }

    /// Writes the lines that wait in memory, because the daemon stops.
    public func flush() async { try? await withCollector { try $0.flush() } }

    /// Writes the last lines of a task whose container is about to be removed.
    func finish(_ task: ClusterTask) async {
        let reader = engine.containers.logReader(task.containerID)
        do { try await withCollector { try $0.finish(task, log: reader) } } catch { note(error) }
    }

    /// Removes all logs, because the node leaves its cluster. The labels that guard them mean nothing in another one.
    func removeAll() async {
        sources = nil
        await turn.enter()
        defer { turn.leave() }
        try? await runOnThread(named: "logs") { [shared, directory] in
            shared.collector.withLock { $0 = nil }
            try Files.remove(directory)
        }
    }

    /// Answers a `LogRemoval`.
    public func carryOut(_ removal: LogRemoval) async throws {
        await collect()
        try await withCollector { [log = sources?.proxy.places.accessLog] in try $0.carryOut(removal, log) }
    }

    /// Answers a `LogSearch`. The search goes on only as fast as the answer is read, and ends with the connection.
    public func respond(to search: LogSearch) -> HTTPResponse {
        HTTPResponse(
            .ok, headers: ["Content-Type": "application/x-ndjson"], body: .stream { try await self.run(search, to: $0) }
        )
    }

    private func run(_ search: LogSearch, to writer: HTTPBodyWriter) async throws {
        searches += 1
        defer { searches -= 1 }
        guard searches <= Limits.searches else {
            var refusal = LogSearch.Part()
            refusal.warning = "the node is busy with \(Limits.searches) other searches"
            return try await writer.write(JSON.encode(refusal) + [UInt8(ascii: "\n")])
        }
        await collect()
        var scan: LogScan? = try await withCollector { try $0.scan(for: search) }
        while let current = scan.take() {
            try Task.checkCancellation()
            await searchTurn.enter()
            let step = try await runOnThread(named: "log-search") { [searchTurn] in
                defer { searchTurn.leave() }
                var next = current
                let part = next.next()
                return (line: try JSON.encode(part) + [UInt8(ascii: "\n")], scan: part.reached == nil ? nil : next)
            }
            scan = step.scan
            try await writer.write(step.line)
        }
    }

    /// Runs one round, and returns the most bytes that one task has written since the last one.
    @discardableResult
    private func collect() async -> Int {
        guard let (worker, proxy) = sources else { return 0 }
        let (routes, time) = (await proxy.routes, engine.time)
        await turn.enter()
        // The list is made within the turn. An older one would end the output of a task that another round has just begun.
        let tasks = await worker.startedTasks.map { ($0, engine.containers.logReader($0.containerID)) }
        let round = try? await onThread { collector in
            var failure: (any Error)?
            let most = collector.collect(tasks, failure: &failure)
            let durations = collector.collect(proxy.places.accessLog, routes: routes, failure: &failure)
            do { try collector.keepUp(on: time) } catch { failure = error }
            return (most: most, durations: durations, failure: failure)
        }
        turn.leave()
        guard let round else { return 0 }
        note(round.failure)
        if !round.durations.isEmpty { await proxy.note(round.durations) }
        return round.most
    }

    /// Logs the first of a series of failures.
    private func note(_ failure: (any Error)?) {
        if let failure, !hasFailed { log.warning("cannot keep logs", ["error": "\(failure)"]) }
        hasFailed = failure != nil
    }

    private func withCollector<Value: Sendable>(_ body: @escaping @Sendable (inout LogCollector) throws -> Value)
        async throws -> Value
    {
        await turn.enter()
        defer { turn.leave() }
        return try await onThread(body)
    }

    private func onThread<Value: Sendable>(_ body: @escaping @Sendable (inout LogCollector) throws -> Value)
        async throws -> Value
    {
        try await runOnThread(named: "logs") { [shared, directory, retention, time = engine.time] in
            try shared.collector.withLock { stored in
                var collector = stored.take() ?? LogCollector(directory: directory, retention: retention, at: time.wall)
                defer { stored = collector }
                return try body(&collector)
            }
        }
    }
}

extension Worker {
    /// The tasks whose containers may have written something.
    fileprivate var startedTasks: [ClusterTask] {
        tasks().filter { $0.status.state >= .starting && $0.spec.attachment == nil }
    }
}
