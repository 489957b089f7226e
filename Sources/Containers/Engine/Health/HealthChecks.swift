import DockerAPI
import Platform

/// The loops that run the health checks of containers, one for each container that is checked.
struct HealthChecks {
    /// What a loop needs of its container.
    struct Subject: Sendable {
        /// The shell of the image, for a check that is a line of text.
        var shell: @Sendable () async -> [String]?
        var run: @Sendable (_ command: [String], _ timeout: Duration) async throws -> ContainerEngine.CommandResult
        /// See `EmptyVolumes.areInUse`.
        var usesEmptyVolume: @Sendable () async -> Bool
        /// Whether it accepts connections from other containers.
        var isListening: @Sendable () async -> Bool
        /// Whether it is initializing a volume. Killing it would leave incomplete data.
        var isInFirstStart: @Sendable () async -> Bool
        /// Gets the health after each check. It is called on the loop's task, which is cancelled if the checks have ended.
        var report: @Sendable (ContainerHealth) async -> Void
    }

    private let time: any TimeSource
    private let loops = KeyedJobs<String>()

    init(time: any TimeSource) { self.time = time }

    /// Begins to check a container, or goes on where a former daemon or a pause left off.
    func begin(_ record: ContainerRecord, _ subject: Subject) {
        end(record.id)
        guard let settings = record.healthCheck, settings.isActive else { return }
        // Cancelled by `end`, at the latest when the container ends.
        loops.start(record.id) { [time] in try? await Self.check(record, settings, subject, time) }
    }

    /// Ends the checks of a container, and kills a check that is under way.
    func end(_ id: String) { loops.cancel(id) }

    private static func check(
        _ record: ContainerRecord, _ settings: HealthCheck, _ subject: Subject, _ time: any TimeSource
    ) async throws {
        guard let command = settings.command(shell: await subject.shell() ?? ["/bin/sh", "-c"]) else { return }
        let (startedAt, timeout) = (record.startedAt ?? record.createdAt, ContainerHealth.timeout(settings))
        var health = record.health ?? ContainerHealth()
        let hasEmptyVolume = record.specification.emptyMounts != nil
        var early = record.specification.checksHealthEarly == true ? EarlyChecks(hasEmptyVolume: hasEmptyVolume) : nil
        while !Task.isCancelled {
            let last = max(startedAt, health.checks.last?.end ?? startedAt)
            let pause = health.pause(settings, startedAt: startedAt, last: last, now: time.wall)
            if health.status != .starting { early = nil }
            let next = min(pause, early?.pause(atAge: max(.zero, time.wall - startedAt)) ?? pause)
            try await time.sleep(for: next)
            if next < pause, hasEmptyVolume, !record.exposedPorts.isEmpty, await !subject.isListening() { continue }
            let start = time.wall
            let (code, output) = await probe(command, timeout, subject)
            early?.lastDuration = time.wall - start
            if next < pause {
                // After the check, so that the files of a program that has just passed it are seen.
                if hasEmptyVolume, await subject.usesEmptyVolume() { early = nil }
                if early == nil || code != 0 { continue }
            }
            let isInFirstStart = code == 0 ? false : await subject.isInFirstStart()
            health.take(
                .init(start: start, end: time.wall, code: code, output: output), of: settings, startedAt: startedAt,
                startLimit: record.specification.startLimit, isInFirstStart: isInFirstStart)
            await subject.report(health)
        }
    }

    private static func probe(
        _ command: [String], _ timeout: Duration, _ subject: Subject
    ) async -> (code: Int32, output: String) {
        do {
            let result = try await subject.run(command, timeout)
            let notice = "Health check exceeded timeout (\(timeout.seconds)s)" + (result.output.isEmpty ? "" : ": ")
            return (result.exitCode, (result.isTimedOut ? notice : "") + ContainerHealth.text(result.output))
        } catch {
            return (-1, ContainerHealth.text(Array("\(error)".utf8)))
        }
    }
}
