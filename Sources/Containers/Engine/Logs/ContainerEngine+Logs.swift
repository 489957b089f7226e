import DockerAPI
import Platform

extension ContainerEngine {
    /// Where a container's output is kept.
    public nonisolated func logReader(_ id: String) -> ContainerLog { ContainerLog(path: paths(id).log, time: time) }

    func forwardLog(of record: ContainerRecord) {
        logForwarders.begin(record, log: logReader(record.id)) { await self.isSilent(record.id) }
        if !isRotatingLogs { rotateLogs() }
    }

    /// Keeps the logs of running containers within their limits, until all containers have ended.
    ///
    /// - Parameter rotations: by container ID, as the last round left them.
    func rotateLogs(_ rotations: [String: LogRotation] = [:]) {
        var pause = LogRotation.longestPause
        var running: [String: LogRotation] = [:]
        for record in table.all where record.state == .running {
            let id = record.id
            var rotation =
                rotations[id]
                ?? LogRotation(
                    log: logReader(id), limits: record.specification.logSettings.limits, control: paths(id).control)
            do {
                pause = min(pause, try rotation.look(at: time.nanoseconds))
                rotation.hasFailed = false
            } catch {
                if !rotation.hasFailed {
                    log.warning("cannot rotate the log of a container", ["container": id, "error": "\(error)"])
                }
                rotation.hasFailed = true
            }
            running[id] = rotation
        }
        isRotatingLogs = table.all.contains { $0.state != .created && $0.state != .exited }
        guard isRotatingLogs else { return }
        loop.schedule(after: pause) { [weak self, running] in self?.assumeIsolated { $0.rotateLogs(running) } }
    }

    /// Whether a container's output has ended or has not begun. Its last start may have failed.
    func isSilent(_ id: String) -> Bool {
        guard let record = table[id] else { return true }
        return record.state == .created || record.state == .exited && !record.isRestarting
    }

    /// Whether a run of a container is over, also if its restart policy has begun another. As in Docker, that is the end of a log that
    /// somebody follows.
    ///
    /// - Parameter run: the run's first process; nil if it was being started.
    func hasEnded(_ run: ProcessIdentity?, of id: String) -> Bool {
        guard let record = table[id] else { return true }
        return switch record.state {
        case .created, .exited: true
        case .starting: run != nil
        case .running, .paused: run != nil && run != record.process
        }
    }
}

extension ContainerSpecification {
    /// Where the output goes. Settings that this version does not know count as the default.
    var logSettings: LogSettings {
        (try? LogSettings(driver: logDriver, options: logOptions ?? logLimits?.options ?? [:])) ?? .standard
    }
}
