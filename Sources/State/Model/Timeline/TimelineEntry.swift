public import Platform

/// One event in the history of the cluster: an element of `GET /cluster/timeline`.
public struct TimelineEntry: Codable, Sendable, Equatable {
    /// The kinds that this version records. `TimelineEntry.kind` is text, so that clients can show the kinds of later versions.
    public enum Kind: String, Sendable, CaseIterable {
        case release
        /// A service was created, changed or removed.
        case update
        /// A task failed or ended by itself.
        case restart
        case outOfMemory = "out-of-memory"
        case move, node, alert, backup, drill
    }

    /// The same on every manager.
    public var id: String
    public var time: Timestamp
    public var kind: String
    /// One whole sentence.
    public var text: String
    /// Nil for routine events.
    public var severity: Alert.Severity?
    public var stack: String?
    public var service: String?
    public var serviceID: String?
    public var taskID: String?
    /// The name of the node.
    public var node: String?
    /// The caller of the API who caused the event.
    public var author: String?
    public var exitCode: Int?
    /// The number of the stack's release.
    public var release: Int?

    public init(id: String, time: Timestamp, kind: Kind, text: String) {
        self.id = id
        self.time = time
        self.kind = kind.rawValue
        self.text = text
    }

    /// Whether it is of one of these kinds.
    public func isOf(_ kinds: Kind...) -> Bool { kinds.contains { $0.rawValue == kind } }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case time = "Time"
        case kind = "Kind"
        case text = "Text"
        case severity = "Severity"
        case stack = "Stack"
        case service = "Service"
        case serviceID = "ServiceID"
        case taskID = "TaskID"
        case node = "Node"
        case author = "Author"
        case exitCode = "ExitCode"
        case release = "Release"
    }
}
