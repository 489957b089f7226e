import DockerAPI
import Images
import Platform

/// A `ContainerRecord` in `containers.db`, schema 2. New fields must be optional, or older records no longer open.
struct StoredContainer: Codable {
    var specification: ContainerSpecification
    var image: ContentDigest
    var state: ContainerRecord.State
    var arguments: [String]
    var stopSignal: Int32
    var createdAt: Timestamp
    var startedAt: Timestamp?
    var exit: ContainerExit?
    var process: ProcessIdentity?
    var monitor: ProcessIdentity?
    var startError: String?
    var healthCheck: HealthCheck?
    var health: ContainerHealth?
    var restartCount: Int?
    var restartDelay: Duration?
    var restartsAt: Timestamp?
    var wasStoppedByUser: Bool?
    var pendingRestart: ContainerLife.UserRestart?

    var record: ContainerRecord {
        let restarts = ContainerLife.Restarts(
            count: restartCount ?? 0, delay: restartDelay, isSuspended: wasStoppedByUser ?? false)
        return ContainerRecord(
            specification: specification, image: image, arguments: arguments, stopSignal: stopSignal,
            createdAt: createdAt, healthCheck: healthCheck, health: health,
            life: ContainerLife(phase: phase, restarts: restarts, pendingRestart: pendingRestart))
    }

    private var phase: ContainerLife.Phase {
        let run = ContainerLife.Run(startedAt: startedAt ?? createdAt, process: process, monitor: monitor)
        switch (state, end, restartsAt) {
        case (.running, _, _): return .running(run)
        case (.paused, _, _): return .paused(run)
        case (.starting, let end?, let due?): return .starting(.byPolicy(after: end, due: due))
        case (.starting, let end, _): return .starting(.requested(after: end))
        case (_, nil, _): return .created(startError: startError)
        case (_, let end?, let due?): return .restarting(end, at: due)
        case (_, let end?, nil): return .exited(end)
        }
    }

    /// The last run; nil if there was none. A start erases the exit code, so it is missing if the daemon ended during that start.
    private var end: ContainerLife.End? {
        let lost = startedAt.map {
            ContainerExit(
                code: 128, wasOutOfMemory: false, at: $0, error: "the daemon exited while the container started")
        }
        return (exit ?? lost).map { .init(startedAt: startedAt, exit: $0, startError: startError, isReleased: true) }
    }
}

extension StoredContainer {
    init(_ record: ContainerRecord) {
        let (life, restarts) = (record.life, record.life.restarts)
        self.init(
            specification: record.specification, image: record.image, state: record.state, arguments: record.arguments,
            stopSignal: record.stopSignal, createdAt: record.createdAt, startedAt: record.startedAt, exit: record.exit,
            process: life.run?.process, monitor: life.run?.monitor, startError: record.startError,
            healthCheck: record.healthCheck, health: record.health,
            restartCount: restarts.count > 0 ? restarts.count : nil, restartDelay: restarts.delay,
            restartsAt: life.restartsAt, wasStoppedByUser: restarts.isSuspended ? true : nil,
            pendingRestart: life.pendingRestart)
    }
}
