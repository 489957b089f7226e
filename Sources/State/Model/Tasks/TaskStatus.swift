public import Platform

/// The status that an agent reports of a task (Engine API `TaskStatus`).
public struct TaskStatus: Codable, Sendable, Equatable {
    public var timestamp: Timestamp
    public var state: TaskState
    public var message: String? { didSet { statedAwaitsHealth = nil } }
    /// For people. Setting it clears `reason`.
    public var error: String? { didSet { reason = nil } }
    public var containerStatus: ContainerStatus?
    public var portStatus: PortStatus?
    /// Whether it runs and is unhealthy: its node stops it, and nobody sends it requests any more. Nil for no. An extra field.
    public var isUnhealthy: Bool?
    /// One line of the output of its failing health check, while it starts and after it failed as unhealthy. An extra field.
    public var failedCheck: String?
    /// Why its readiness check fails; nil while it passes. An extra field.
    public var failedReadiness: String?
    /// Set while it passes its leader check: the `TaskLeadership.challenge` that its node knew before the check. An extra field.
    public var leaderClaim: Int?
    /// How many of its processes the kernel has killed for lack of memory, as far as reported; nil for none. An extra field.
    public var memoryKills: Int?
    /// True if these kills happened because its node ran out of memory, and the task had not reached a limit of its own. An extra field.
    public var wasNodeOutOfMemory: Bool?
    /// When `memoryKills` last changed, by the leader's clock. An extra field.
    public var memoryKillsReportedAt: Timestamp?
    /// What `error` means; nil if programs need not know. An extra field.
    public var reason: TaskReason?
    /// An extra field; nil for no.
    private var statedAwaitsHealth: Bool?

    /// Whether the container has started, and only its health check or its ports are awaited. Setting `message` clears it.
    public var awaitsHealth: Bool {
        get { statedAwaitsHealth == true }
        set { statedAwaitsHealth = newValue ? true : nil }
    }

    public init(
        timestamp: Timestamp, state: TaskState, message: String? = nil, error: String? = nil,
        containerStatus: ContainerStatus? = nil
    ) {
        self.timestamp = timestamp
        self.state = state
        self.message = message
        self.error = error
        self.containerStatus = containerStatus
    }

    enum CodingKeys: String, CodingKey {
        case timestamp = "Timestamp"
        case state = "State"
        case message = "Message"
        case error = "Err"
        case containerStatus = "ContainerStatus"
        case portStatus = "PortStatus"
        case isUnhealthy = "Unhealthy"
        case failedCheck = "FailedCheck"
        case failedReadiness = "FailedReadiness"
        case leaderClaim = "LeaderClaim"
        case memoryKills = "MemoryKills"
        case wasNodeOutOfMemory = "NodeOutOfMemory"
        case memoryKillsReportedAt = "MemoryKillsReportedAt"
        case reason = "Reason"
        case statedAwaitsHealth = "AwaitsHealth"
    }

    /// The task's container: its id, its process, how it ended.
    public struct ContainerStatus: Codable, Sendable, Equatable {
        public var containerID: String?
        public var pid: Int?
        public var exitCode: Int?
        /// The TCP ports that its image exposes, sorted; nil if there are none. An extra field.
        public var exposedPorts: [UInt16]?
        /// The ports of routes that were added while it runs, on which it does not listen. Until a task for waking has run, the
        /// ports that it has to open. An extra field.
        public var closedPorts: [UInt16]?
        /// The highest HTTP status of its last answers to `TaskRouting.checks`. An extra field.
        public var answer: Int?
        /// True between its first good answers and the second ones. It gets requests, but its update is not complete. An extra field.
        public var awaitsSecondAnswer: Bool?
        /// The ID of the task whose database server has to exit before this one starts on its files. An extra field.
        public var awaitedTask: String?
        /// Set until its first start has finished, and if it was rejected for one that has failed. An extra field.
        public var firstStart: FirstStart?

        public init(containerID: String?, pid: Int? = nil, exitCode: Int? = nil) {
            self.containerID = containerID
            self.pid = pid
            self.exitCode = exitCode
        }

        enum CodingKeys: String, CodingKey {
            case containerID = "ContainerID"
            case pid = "PID"
            case exitCode = "ExitCode"
            case exposedPorts = "ExposedPorts"
            case closedPorts = "ClosedPorts"
            case answer = "Answer"
            case awaitsSecondAnswer = "AwaitsSecondAnswer"
            case awaitedTask = "AwaitedTask"
            case firstStart = "FirstStart"
        }
    }

    /// Ports published on the node itself (host mode).
    public struct PortStatus: Codable, Sendable, Equatable {
        public var ports: [PortConfig]?

        public init(ports: [PortConfig]?) { self.ports = ports }

        enum CodingKeys: String, CodingKey { case ports = "Ports" }
    }
}
