import DockerAPI
import Images
import Model
import Platform

/// The health of containers. They are checked from their start, but not while they are paused or being stopped.
extension ContainerEngine {
    func beginHealthChecks(of record: ContainerRecord) {
        let id = record.id
        let subject = HealthChecks.Subject(
            shell: { try? await self.images.image(named: record.image.description).configuration.execution?.shell },
            run: { try await self.run($0, in: id, timeout: $1, outputLimit: ContainerHealth.Limits.outputBytes) },
            usesEmptyVolume: {
                (try? await runOnThread(named: "empty-volumes") { EmptyVolumes.areInUse(by: record.specification) })
                    ?? true
            },
            isListening: { await !self.openPorts(of: id, withLoopback: false).isEmpty },
            isInFirstStart: { (try? await self.firstStart(of: id))?.state == .running },
            report: { await self.setHealth($0, of: id) })
        healthChecks.begin(record, subject)
    }

    /// Records which volumes are empty before a container with early health checks starts.
    func noteEmptyVolumes(of record: ContainerRecord) async throws {
        let container = record.specification
        guard container.checksHealthEarly == true, record.healthCheck?.isActive == true, !container.mounts.isEmpty
        else { return }
        let declared = try await images.image(named: record.image.description).configuration.execution?.volumes
        let paths = declared?.keys.compactMap { try? MountText.target($0) } ?? []
        let empty = try await runOnThread(named: "empty-volumes") {
            EmptyVolumes.targets(of: container, declared: paths)
        }
        if empty != container.emptyMounts ?? [] {
            try update(record.id) { $0.emptyMounts = empty.isEmpty ? nil : empty }
        }
    }

    private func setHealth(_ health: ContainerHealth, of id: String) {
        // A check that a pause, a stop or the exit has interrupted says nothing about the program.
        guard !Task.isCancelled, var record = table[id] else { return }
        let former = record.health ?? ContainerHealth()
        record.health = health
        // A result that changes nothing is not worth a write.
        table.replace(record, isSaved: health.status != former.status || health.failures != former.failures)
        guard health.status != former.status else { return }
        log.info("health changed", ["container": id, "name": record.name, "health": health.status.rawValue])
        tell("health_status: \(health.status.rawValue)", id)
    }

    /// The health check of a new container; nil if it has none.
    func healthCheck(
        of specification: ContainerSpecification, _ image: ImageConfiguration.Execution?
    ) throws(EngineError) -> HealthCheck? {
        if let problem = specification.healthCheck?.problem { throw EngineError(.invalid, problem) }
        let whole = (specification.healthCheck ?? HealthCheck()).completed(by: image?.healthCheck)
        return whole.test?.isEmpty ?? true ? nil : whole
    }

    /// Waits until a container's health differs from `known`, or a check fails while it starts. Returns nil once the container does
    /// not run, or if nothing is checked.
    public func health(of id: String, besides known: ContainerHealth.Status?) async -> ContainerHealth.Status? {
        let lastCheck = table[id]?.health?.checks.last
        await wait(for: id) { record in
            guard let status = record.checkedHealth else { return true }
            return status != known || status == .starting && record.health?.checks.last != lastCheck
        }
        return table[id]?.checkedHealth
    }
}

extension ContainerRecord {
    /// Nil unless the container is alive and has a health check.
    fileprivate var checkedHealth: ContainerHealth.Status? {
        isAlive && healthCheck?.isActive == true ? health?.status ?? .starting : nil
    }
}
