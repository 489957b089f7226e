import DockerAPI
import Images
import Platform

/// Health checks of containers that run: from the start on, but not while they are paused or being stopped.
extension ContainerEngine {
    /// Begins to check a container that has started, or goes on where an earlier daemon or a pause left off.
    func beginChecks(_ id: String) {
        guard let entry = entries[id], entry.record.state == .running, entry.record.healthCheck?.isActive == true else {
            return
        }
        entry.checks?.cancel()
        // Ended by `endChecks`, at the latest when the container ends.
        entries[id]?.checks = Task { await check(id) }
    }

    /// Checks a container no more, and gives up a check that is under way.
    func endChecks(_ id: String) {
        entries[id]?.checks?.cancel()
        entries[id]?.checks = nil
    }

    private func check(_ id: String) async {
        guard let image = entries[id]?.record.image.description else { return }
        let shell = try? await images.image(named: image).configuration.execution?.shell
        while !Task.isCancelled, let record = entries[id]?.record, let settings = record.healthCheck,
            let command = settings.command(shell: shell ?? ["/bin/sh", "-c"])
        {
            let (health, startedAt) = (record.health ?? ContainerHealth(), record.startedAt ?? record.createdAt)
            let pause = health.pause(
                settings, startedAt: startedAt, last: max(startedAt, health.checks.last?.end ?? startedAt),
                now: WallClock.now())
            do { try await loop.sleep(for: pause) } catch { return }
            let result = await probe(command, in: id, timeout: ContainerHealth.timeout(settings))
            // What is paused, stopped or ended meanwhile has failed for that.
            if Task.isCancelled { return }
            take(result, of: settings, startedAt: startedAt, id)
        }
    }

    private func probe(_ command: [String], in id: String, timeout: Duration) async -> ContainerHealth.Check {
        let start = WallClock.now()
        let (code, output): (Int32, String)
        do {
            let result = try await run(
                command, in: id, timeout: timeout, outputLimit: ContainerHealth.Limits.outputBytes)
            code = result.exitCode
            output =
                result.isTimedOut
                ? "Health check exceeded timeout (\(timeout.seconds)s)" : ContainerHealth.text(result.output)
        } catch {
            (code, output) = (-1, ContainerHealth.text(Array("\(error)".utf8)))
        }
        return ContainerHealth.Check(start: start, end: WallClock.now(), code: code, output: output)
    }

    private func take(_ check: ContainerHealth.Check, of settings: HealthCheck, startedAt: Timestamp, _ id: String) {
        guard var entry = entries[id], entry.record.state == .running else { return }
        let former = entry.record.health ?? ContainerHealth()
        var health = former
        health.take(check, of: settings, startedAt: startedAt)
        entry.record.health = health
        entries[id] = entry
        if health.status == .starting { tellHealth(id) }
        // A result that changes nothing is not worth a write.
        guard health.status != former.status || health.failures != former.failures else { return }
        do { try store.save(entry.record) } catch {
            log.error("cannot record the health of a container", ["container": id, "error": "\(error)"])
        }
        guard health.status != former.status else { return }
        log.info(
            "health changed", ["container": id, "name": entry.record.name, "health": health.status.rawValue])
        tell("health_status: \(health.status.rawValue)", id)
        tellHealth(id)
    }

    /// The health check of a new container; nil if it has none.
    func healthCheck(
        of specification: ContainerSpecification, _ image: ImageConfiguration.Execution?
    ) throws(EngineError) -> HealthCheck? {
        if let problem = specification.healthCheck?.problem { throw EngineError(.invalid, problem) }
        let whole = (specification.healthCheck ?? HealthCheck()).completed(by: image?.healthCheck)
        return whole.test?.isEmpty ?? true ? nil : whole
    }

    // MARK: Waiting callers

    /// Waits until a container's health is another than `known`, or a check fails while it starts. Nil once it does not run, or where
    /// nothing is checked.
    public func health(of id: String, besides known: ContainerHealth.Status?) async -> ContainerHealth.Status? {
        let lastCheck = entries[id]?.record.health?.checks.last
        while let record = entries[id]?.record, record.isAlive, record.healthCheck?.isActive == true {
            let status = record.health?.status ?? .starting
            if status != known || status == .starting && record.health?.checks.last != lastCheck { return status }
            await withCheckedContinuation { continuation in
                // Looked at here, where nothing comes in between (see EventLoop).
                guard let now = entries[id]?.record, now.isAlive, now.health?.status ?? .starting == known else {
                    return continuation.resume()
                }
                entries[id]?.healthWaiters.append(continuation)
            }
        }
        return nil
    }

    /// Wakes those who wait for another health, or for the end.
    func tellHealth(_ id: String) {
        let waiters = entries[id]?.healthWaiters ?? []
        entries[id]?.healthWaiters = []
        for waiter in waiters { waiter.resume() }
    }
}
