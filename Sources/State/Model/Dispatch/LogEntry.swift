public import DockerAPI
public import Platform

/// One line (or part of a long one) that a container wrote.
public struct LogEntry: Codable, Sendable, Equatable {
    public var timestamp: Timestamp
    public var stream: LogStream
    public var taskID: String
    public var nodeID: String
    /// As written, with its newline unless the line goes on in the next entry.
    public var bytes: [UInt8]

    public init(timestamp: Timestamp, stream: LogStream, taskID: String, nodeID: String, bytes: [UInt8]) {
        self.timestamp = timestamp
        self.stream = stream
        self.taskID = taskID
        self.nodeID = nodeID
        self.bytes = bytes
    }
}

/// A manager asks an agent for the logs of some of its tasks.
public struct LogSubscription: Codable, Sendable, Equatable {
    public var id: String
    public var taskIDs: [String]
    public var options: LogOptions
    /// Bytes, as `LogBatch.size` counts them, that the agent sends before it hears `logMore`. Agents that do not take `.logBatches`
    /// send without a limit.
    public var window: Int?
    /// Whether the agent sends the batches of past lines in the order of their first lines. If it follows the logs, an empty batch ends them.
    public var isSorted: Bool?

    public init(id: String, taskIDs: [String], options: LogOptions, window: Int? = nil) {
        self.id = id
        self.taskIDs = taskIDs
        self.options = options
        self.window = window
    }
}
