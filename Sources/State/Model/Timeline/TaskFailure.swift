public import Platform

/// What led to the end of a task: the answer to `GET /cluster/tasks/ID/failure`.
public struct TaskFailure: Codable, Sendable, Equatable {
    public var taskID: String
    /// The task's name, such as `web.1`.
    public var task: String
    public var service: String
    public var serviceID: String
    /// The name of its node; empty if it never had one.
    public var node: String
    public var endedAt: Timestamp
    public var reason: String
    public var exitCode: Int?
    /// The task's limit of memory in bytes.
    public var memoryLimit: Int64?
    /// The end of its log, the oldest line first.
    public var lines: [FoundLine] = []
    /// One series with the highest memory of each minute of its last hour.
    public var memory: UsageHistory
    /// The entries of the timeline that may explain its end, the oldest first.
    public var changes: [TimelineEntry] = []
    /// Why a part is missing; nil if none is.
    public var warnings: [String]?

    /// - Parameter entry: the entry of the task's end.
    public init(_ entry: TimelineEntry, task: String, reason: String, memory: UsageHistory) {
        taskID = entry.taskID ?? ""
        self.task = task
        service = entry.service ?? ""
        serviceID = entry.serviceID ?? ""
        node = entry.node ?? ""
        endedAt = entry.time
        self.reason = reason
        exitCode = entry.exitCode
        self.memory = memory
    }

    enum CodingKeys: String, CodingKey {
        case taskID = "TaskID"
        case task = "Task"
        case service = "Service"
        case serviceID = "ServiceID"
        case node = "Node"
        case endedAt = "EndedAt"
        case reason = "Reason"
        case exitCode = "ExitCode"
        case memoryLimit = "MemoryLimit"
        case lines = "Lines"
        case memory = "Memory"
        case changes = "Changes"
        case warnings = "Warnings"
    }
}
