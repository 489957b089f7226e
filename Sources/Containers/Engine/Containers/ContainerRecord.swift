public import DockerAPI
public import Images
public import Platform

/// A container of this node: what it was created from, and where it is in its life cycle.
public struct ContainerRecord: Sendable, Identifiable {
    /// The phase of the life cycle as records on disk name it. A container that waits for its restart has `exited`.
    public enum State: String, Codable, Sendable {
        case created, starting, running, paused, exited
    }

    @Indirect public var specification: ContainerSpecification
    public var image: ContentDigest
    /// The arguments of its first process, entrypoint included.
    public var arguments: [String]
    public var stopSignal: Int32
    public var createdAt: Timestamp
    /// Its own health check, completed by the image's.
    public var healthCheck: HealthCheck?
    /// The results of its health checks, which stay after an exit; nil if nothing is checked.
    public var health: ContainerHealth?
    var life = ContainerLife()

    public var id: String { specification.id }
    public var name: String { specification.name }
    /// Whether it belongs to no task, so that this node connects and restarts it.
    public var isStandalone: Bool { specification.standalone != nil }

    public var state: State {
        switch life.phase {
        case .created: .created
        case .starting: .starting
        case .running: .running
        case .paused: .paused
        case .exited, .restarting: .exited
        }
    }

    /// Whether it is running or paused.
    public var isAlive: Bool { life.run != nil }
    /// Whether its restart policy is about to start it again.
    public var isRestarting: Bool { life.restartsAt != nil }
    /// Whether a request has stopped it since its last start.
    public var wasStopped: Bool { life.restarts.isSuspended }
    /// The first process, while it is alive.
    public var process: ProcessIdentity? { life.run?.process }
    /// How its last run ended; nil again from the next start.
    public var exit: ContainerExit? { life.end?.exit }

    /// The beginning of its present or last run.
    public var startedAt: Timestamp? {
        if case .starting(let start) = life.phase { return start.former?.startedAt }
        return life.run?.startedAt ?? life.end?.startedAt
    }

    /// Why the last attempt to start it failed.
    var startError: String? {
        if case .created(let error) = life.phase { error } else { life.end?.startError }
    }

    /// How its last start failed, or else its last run ended: 0 if neither has happened yet.
    var exitCode: Int32 { startError.map { StartFailure.containerExitCode($0) } ?? exit?.code ?? 0 }
}

/// How a container ended.
public struct ContainerExit: Codable, Sendable, Equatable {
    /// The exit code of its first process; 128 + N after signal N.
    public var code: Int32
    /// Whether the kernel killed one of its processes because it was out of memory.
    public var wasOutOfMemory: Bool
    public var at: Timestamp
    /// Why the code does not tell how its work ended, if so.
    public var error: String?
    /// True if it went down with its node.
    public var isLost: Bool?
    /// True if a user has stopped the container of a task.
    public var isByUser: Bool?
    /// Nil if the kernel has killed none of its processes, and in records of earlier releases.
    public var memoryKills: MemoryKills?

    public init(code: Int32, wasOutOfMemory: Bool, at: Timestamp, error: String? = nil) {
        self.code = code
        self.wasOutOfMemory = wasOutOfMemory
        self.at = at
        self.error = error
    }
}
