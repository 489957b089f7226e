import Engine
import LogStore
import Model
import Platform

/// The way of one task's lines from the log of its container into the archive. All calls block.
///
/// The lines wait in memory until they fill a block. The container's log still has them, so a crash of the daemon loses none.
struct TaskOutput: Sendable {
    private(set) var owner: LogOwner
    private(set) var buffer: LineBuffer
    /// Nil once the task has ended and all of its lines are written.
    private var tail: ContainerLogTail?

    init(of task: ClusterTask, log: ContainerLog) {
        owner = LogOwner(task)
        buffer = LineBuffer(taskID: task.id, task: task.slot.map { "\(task.serviceName).\($0)" } ?? task.serviceName)
        tail = task.spec.logDriver?.name == "none" ? nil : ContainerLogTail(log)
    }

    /// Reads what the container has written, up to so many bytes. After an error, no line is lost and no more are read.
    ///
    /// - Returns: the bytes that were read.
    @discardableResult
    mutating func collect(upTo limit: Int, into archive: inout LogArchive) throws -> Int {
        var size = 0
        while true {
            if buffer.size >= LineBuffer.fullBytes { try flush(into: &archive) }
            guard size < limit, let lines = try tail?.read() else { return size }
            size -= buffer.size
            for line in lines { buffer.append(line.bytes[...], at: line.timestamp, from: line.stream) }
            size += buffer.size
        }
    }

    mutating func flush(into archive: inout LogArchive) throws {
        guard buffer.size > 0 else { return }
        try archive.append(buffer, of: owner)
        buffer.removeAll()
        tail?.saveBookmark()
    }

    /// Gives the lines from now on to the service's present labels.
    mutating func pass(to next: LogOwner, _ archive: inout LogArchive) throws {
        try flush(into: &archive)
        owner = next
    }

    /// Writes the last lines of a task that has ended.
    mutating func finish(into archive: inout LogArchive) throws {
        try collect(upTo: .max, into: &archive)
        for line in tail?.end() ?? [] { buffer.append(line.bytes[...], at: line.timestamp, from: line.stream) }
        try flush(into: &archive)
        tail = nil
    }

    /// Keeps nothing more of the task.
    mutating func discard() {
        buffer.removeAll()
        tail = nil
    }
}
