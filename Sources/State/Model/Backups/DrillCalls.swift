public import Platform

/// The body of `POST /cluster/drills` and `POST /cluster/stack-copies`.
public struct DrillRequest: Codable, Sendable, Equatable {
    /// Nil drills all stacks that have data in the backup.
    public var stack: String?
    /// Nil for the newest backup.
    public var backupID: String?
    /// For a copy that stays: the name of the new stack.
    public var name: String?

    public init(stack: String?, backupID: String? = nil, name: String? = nil) {
        self.stack = stack
        self.backupID = backupID
        self.name = name
    }

    enum CodingKeys: String, CodingKey {
        case stack = "Stack"
        case backupID = "BackupID"
        case name = "Name"
    }
}

/// A `Drill` as the API shows it.
public struct DrillSummary: Codable, Sendable, Equatable {
    /// The names of the phases of a drill.
    public enum Phase: String, Codable, Sendable {
        case waiting, restoring, starting, checking, removing, ended
    }

    public var id: String
    public var stack: String
    /// The name of the second stack, if the copy stays.
    public var keptName: String?
    public var backupID: String?
    public var phase: Phase
    /// When its result was known, or until then when it was asked for.
    public var time: Timestamp
    public var result: Drill.Result?
    /// Why it has failed or was cancelled.
    public var reason: String?
    public var notes: [String]
    /// Bytes of the restored files.
    public var size: Int64?
    /// How long the restore of the files took; nil unless it has succeeded.
    public var restoreSeconds: Double?

    public init(_ drill: Drill) {
        id = drill.id
        stack = drill.stack
        keptName = drill.keptName
        backupID = drill.backupID
        phase =
            switch drill.phase {
            case .waiting: .waiting
            case .restoring: .restoring
            case .starting: .starting
            case .checking: .checking
            case .removing: .removing
            case .ended: .ended
            }
        time = drill.outcome?.time ?? drill.createdAt
        result = drill.outcome?.result
        reason = drill.outcome?.reason
        notes = drill.notes
        size = drill.size
        restoreSeconds = drill.restoreSeconds
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case stack = "Stack"
        case keptName = "KeptAs"
        case backupID = "BackupID"
        case phase = "Phase"
        case time = "Time"
        case result = "Result"
        case reason = "Reason"
        case notes = "Notes"
        case size = "Size"
        case restoreSeconds = "RestoreSeconds"
    }
}

/// The leader's request that a node run the command of `Label.backupCheck`.
public struct DrillCheckRequest: Codable, Sendable, Hashable {
    /// The node's answer.
    public struct Answer: Codable, Sendable, Equatable {
        /// How the command has failed, with the beginning of its output; nil if it has succeeded.
        public var failure: String?

        public init(failure: String?) { self.failure = failure }
    }

    public static let path = "/backups/check"
    /// The longest that the command may take. It may load a dump.
    public static let timeLimit: Duration = .seconds(3_600)

    public var containerID: String
    public var command: String

    public init(_ command: String, in containerID: String) {
        self.command = command
        self.containerID = containerID
    }
}
