import DockerAPI
import Engine
import Model
import Platform

extension Worker {
    private typealias Reader = (taskID: String, cursor: ContainerLogCursor)

    /// Reads the logs of some tasks of this node side by side and gives them out in batches, each task's in order. It reads no
    /// faster than `send` returns.
    nonisolated func sendLogs(
        _ subscription: LogSubscription, to send: @escaping @Sendable (LogBatch) async throws -> Void
    ) async throws {
        var readers: [Reader] = subscription.taskIDs.map { taskID in
            (
                taskID,
                engine.logReader(Self.containerID(taskID)).cursor(subscription.options) { await self.hasEnded(taskID) }
            )
        }
        if subscription.isSorted == true { readers = try await sendPastLines(of: readers, subscription, to: send) }
        try await withThrowingTaskGroup(of: Void.self) { group in
            for (taskID, start) in readers {
                group.addTask {
                    var cursor = start
                    while let lines = try await cursor.next() {
                        try await send(LogBatch(lines, of: taskID, for: subscription))
                    }
                }
            }
            try await group.waitForAll()
        }
    }

    /// Sends the lines that are written already, always the batch that begins first.
    ///
    /// - Returns: the readers whose logs go on.
    private nonisolated func sendPastLines(
        of readers: [Reader], _ subscription: LogSubscription, to send: @Sendable (LogBatch) async throws -> Void
    ) async throws -> [Reader] {
        let begin = loop.time.wall
        var (due, following) = (readers, [Reader]())
        var ready = LogMerger<Never, Timestamp, (reader: Reader, lines: [ContainerLogLine])> { $0.lines[0].timestamp }
        while true {
            for var reader in due {
                guard let lines = try await reader.cursor.next(waits: false) else { continue }
                if lines.isEmpty { following.append(reader) } else { ready.add([(reader, lines)]) }
            }
            guard let (reader, lines) = ready.takeFirst() else { break }
            // A task that writes faster than its log is read must not keep the others waiting.
            let isPresent = subscription.options.follow && lines[0].timestamp > begin
            due = isPresent ? [] : [reader]
            if isPresent { following.append(reader) }
            try await send(LogBatch(lines, of: reader.taskID, for: subscription))
        }
        if !following.isEmpty { try await send(LogBatch([], of: "", for: subscription)) }
        return following
    }

    /// Whether a task writes no more: it is gone or at its end.
    private func hasEnded(_ taskID: String) -> Bool {
        machines[taskID].map { $0.status.state.isTerminal } ?? true
    }
}

extension LogBatch {
    fileprivate init(_ read: consuming [ContainerLogLine], of taskID: String, for subscription: LogSubscription) {
        var lines = read
        let batch = lines.indices.map { index in
            var line = Line(timestamp: lines[index].timestamp, stream: lines[index].stream, bytes: [])
            // The bytes are moved, so that the newline fits in most of them without a copy.
            swap(&line.bytes, &lines[index].bytes)
            if !lines[index].isPartial { line.bytes.append(UInt8(ascii: "\n")) }
            return line
        }
        self.init(subscription: subscription.id, taskID: taskID, lines: batch)
    }
}
