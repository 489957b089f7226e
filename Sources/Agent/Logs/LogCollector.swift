import Engine
import Glibc
import LogStore
import Model
import Platform
import Proxy

/// The archive of a node with all lines on their way into it. All calls block.
struct LogCollector: Sendable {
    private enum Limits {
        /// The bytes that one round reads of one task, so that a noisy one does not hold up the others.
        static let taskBytes = 16 << 20
        /// How long lines wait in memory for a full block.
        static let flush: Duration = .seconds(600)
        /// The time between two checks of the budget while little is written.
        static let trim: Duration = .seconds(10)
        static let trimBytes = 1 << 20
    }

    private let directory: String
    private let retention: LogRetention
    private var archive: LogArchive
    private var outputs: [String: TaskOutput] = [:]
    private var requests: RequestOutput?
    private var nextFlush: Duration?
    private var nextTrim = Duration.zero
    private var untrimmedBytes = 0

    init(directory: String, retention: LogRetention, at now: Timestamp) {
        self.directory = directory
        self.retention = retention
        archive = LogArchive(directory: directory, at: now)
    }

    /// Reads the new lines of the node's tasks. A failure with one task does not stop the others.
    ///
    /// - Returns: the most bytes that one task has written since the last round.
    mutating func collect(_ tasks: [(task: ClusterTask, log: ContainerLog)], failure: inout (any Error)?) -> Int {
        guard retention.days > 0 else { return 0 }
        let present = Set(tasks.map(\.task.id))
        for id in outputs.keys where !present.contains(id) {
            do { try outputs[id]?.finish(into: &archive) } catch { failure = error }
            outputs[id] = nil
        }
        var most = 0
        for (task, log) in tasks {
            var output = outputs.removeValue(forKey: task.id) ?? TaskOutput(of: task, log: log)
            defer { outputs[task.id] = output }
            do {
                let size = try output.collect(upTo: Limits.taskBytes, into: &archive)
                most = max(most, size)
                untrimmedBytes += size
                guard size < Limits.taskBytes else { continue }
                if task.status.state.isTerminal { try output.finish(into: &archive) }
                let owner = LogOwner(task)
                if owner != output.owner { try output.pass(to: owner, &archive) }
            } catch { failure = error }
        }
        return most
    }

    /// Reads the new requests of the node's proxy, and returns their durations by the names of backends.
    mutating func collect(_ log: AccessLog, routes: [String: ProxyRoute]?, failure: inout (any Error)?) -> [String:
        DurationCounts]
    {
        // Requests from before a reboot wait for the labels of their services.
        guard let routes else { return [:] }
        if requests == nil { requests = RequestOutput(log, isKept: retention.days > 0) }
        do { try requests?.collect(for: routes, into: &archive) } catch { failure = error }
        return requests?.takeDurations() ?? [:]
    }

    /// Writes the last lines of a task before its container is removed.
    mutating func finish(_ task: ClusterTask, log: ContainerLog) throws {
        guard retention.days > 0 else { return }
        var output = outputs[task.id] ?? TaskOutput(of: task, log: log)
        defer { outputs[task.id] = output }
        try output.finish(into: &archive)
    }

    /// Keeps the archive within its budget, and writes the lines that have waited long enough.
    mutating func keepUp(on time: any TimeSource) throws {
        let now = time.monotonic
        if now >= nextTrim || untrimmedBytes >= Limits.trimBytes {
            nextTrim = now + Limits.trim
            untrimmedBytes = 0
            var disk = statvfs()
            try checked(statvfs(Files.parent(of: directory), &disk), "statvfs", directory)
            let budget = retention.budget(
                diskBytes: Int64(clamping: disk.f_blocks &* disk.f_frsize),
                freeBytes: Int64(clamping: disk.f_bavail &* disk.f_frsize),
                used: archive.diskBytes)
            try archive.trim(to: budget, days: retention.days, at: time.wall)
        }
        guard now >= nextFlush ?? now else { return }
        nextFlush = now + Limits.flush
        requests?.forgetFormerOwners()
        try flush()
    }

    mutating func flush() throws {
        for id in Array(outputs.keys) { try outputs[id]?.flush(into: &archive) }
        try requests?.flush(into: &archive)
    }

    func scan(for search: LogSearch) throws -> LogScan {
        let buffers =
            outputs.values.map { ($0.owner, $0.buffer) } + (requests?.buffers.map { ($0.key, $0.value) } ?? [])
        return try archive.scan(for: search, with: buffers, readRequest: AccessLog.record)
    }

    /// Removes the lines that an order covers, and keeps no more of the tasks that are still ending.
    mutating func carryOut(_ removal: LogRemoval, _ log: AccessLog?) throws {
        for (id, output) in outputs where removal.covers(output.owner) { outputs[id]?.discard() }
        var ignored: (any Error)?
        if let log { _ = collect(log, routes: requests?.routes ?? [:], failure: &ignored) }
        try? requests?.flush(into: &archive)
        try log?.erase(services: Set(archive.owners.filter(removal.covers).map(\.serviceID)))
        try archive.remove(where: removal.covers)
    }
}
