import DockerAPI
import Platform

/// Connects `ContainerLife` with the machine: events go in, and its actions are carried out.
extension ContainerEngine {
    /// Applies an event to a container's life cycle, saves the result and begins what follows from it.
    func send(_ event: ContainerLife.Event, to id: String) {
        guard let former = table[id] else { return }
        var record = former
        let actions = record.life.handle(
            event, .init(options: record.specification.standalone, stage: stage, now: time.wall))
        if former.life.isStarting, record.isAlive {
            record.health = record.healthCheck?.isActive == true ? ContainerHealth(after: record.health) : nil
        }
        // A stop that begins or a release that ends changes nothing on disk.
        let isStored =
            (record.state, record.life.restartsAt, record.life.restarts, record.life.pendingRestart)
            != (former.state, former.life.restartsAt, former.life.restarts, former.life.pendingRestart)
        table.replace(record, isSaved: isStored)
        for action in actions { perform(action, record) }
    }

    private func perform(_ action: ContainerLife.Action, _ record: ContainerRecord) {
        let id = record.id
        switch action {
        case .announce(let name, let attributes): tell(name, id, attributes)
        case .watch(let run):
            exits.watchMemory(of: id) { [weak self] in self?.assumeIsolated { $0.send(.outOfMemory, to: id) } }
            exits.watch(run, of: id) { [weak self] code, error in
                self?.assumeIsolated { $0.send(.ended($0.exit(of: record, code: code, error: error)), to: id) }
            }
            exits.watchMonitor(of: id) { [weak self] in
                guard let self else { return }
                // Nobody awaits this task. It ends with the run.
                Task { await self.stopWithoutMonitor(id, run) }
            }
        case .beginHealthChecks: beginHealthChecks(of: record)
        case .endHealthChecks: healthChecks.end(id)
        case .restart(let due, let delay):
            loop.schedule(after: delay) { [weak self] in self?.assumeIsolated { $0.send(.restartIsDue(due), to: id) } }
        // Nobody awaits these tasks. Callers wait for the container's phase, which each of them changes at its end.
        case .release: Task { await release(record) }
        case .launch: Task { await restartUnattended(record, nil) }
        case .repeatRestart(let request): Task { await restartUnattended(record, request) }
        case .remove: Task { await removeEnded(id) }
        }
    }

    /// Describes and logs the end of a container.
    func exit(of record: ContainerRecord, code: Int32, error: String? = nil) -> ContainerExit {
        let id = record.id
        log.info("container ended", ["container": id, "name": table[id]?.name ?? record.name, "code": code])
        let kills = memoryKills(of: record)
        let wasKilled = kills?.count ?? 0 > 0
        // With cgroup v1, conmon creates this file for every container when the node runs out of memory.
        let wasNotified = Files.exists(paths(id).outOfMemoryFile) && kills?.hasReachedLimit != false
        var exit = ContainerExit(
            code: code, wasOutOfMemory: wasKilled || wasNotified, at: exits.time(of: id), error: error)
        if wasKilled { exit.memoryKills = kills }
        return exit
    }

    /// The exit of a container that went down with its node.
    func loss(of record: ContainerRecord, _ error: String) -> ContainerExit {
        var lost = exit(of: record, code: 137, error: error)
        lost.isLost = true
        return lost
    }

    /// Stops a container whose monitor has ended. Nothing else can read its output, so it needs a new run.
    private func stopWithoutMonitor(_ id: String, _ run: ContainerLife.Run) async {
        // The run differs if it is over, or is being stopped.
        guard table[id]?.life.run == run else { return }
        log.warning("stopping a container whose monitor was lost", ["container": id])
        do { try await stop(id, grace: nil, signal: nil, by: .lostMonitor) } catch {
            log.warning("a container did not stop", ["container": id, "error": "\(error)"])
        }
    }

    /// - Parameter request: nil for a start by the restart policy.
    private func restartUnattended(_ record: ContainerRecord, _ request: ContainerLife.UserRestart?) async {
        do {
            if let request { return try await restart(record.id, grace: request.grace, signal: request.signal) }
            try await launch(record)
        } catch {
            log.warning(
                "cannot restart a container", ["container": record.id, "name": record.name, "error": "\(error)"])
        }
    }

    private func removeEnded(_ id: String) async {
        await startIsOver(id)
        do {
            try await remove(id, withVolumes: true)
        } catch let error as EngineError where error.code == .notFound || error.code == .conflict {
            // A user has removed it or started it again.
        } catch {
            log.warning("cannot remove a container that has ended", ["container": id, "error": "\(error)"])
        }
    }

    /// Gives back what a run held: the runtime's state, networks, volumes and mounts. Its output and its exit code stay.
    private func release(_ record: ContainerRecord) async {
        let (id, specification) = (record.id, record.specification)
        let (paths, cgroups, runtime) = (paths(id), cgroups, runtimes.maker(of: id))
        let (group, monitorGroup) = (cgroupPath(id, specification.options), monitorCgroupPath(id))
        await rememberExit(of: record)
        await releases.enter()
        defer {
            releases.leave()
            send(.released, to: id)
        }
        do {
            if try await !runOnThread(named: "forget", { try runtime.forget(id, cgroups, group: group) }) {
                try await runtime.delete(id, force: true)
            }
            if record.isStandalone {
                // It may be about to join a network.
                await networkChanges.enter(id)
                defer { networkChanges.leave(id) }
                try await networking.detach(id)
            }
            await containerVolumes.unmountAfterRun(of: specification)
            try await roots.unmount(id, at: paths.root) { true }
            try await runOnThread(named: "release") {
                try ContainerFiles(path: paths.files).remove()
                try Mounts.detach(paths.sharedMemory)
                // The monitor wrote the exit file, and may still be ending.
                cgroups.removeOnceEmpty(monitorGroup)
            }
        } catch {
            log.warning("cannot clean up a stopped container", ["container": id, "error": "\(error)"])
        }
    }
}
