import APIClient
import HTTP
import Model
import Platform
import SSH

/// The switch of one application from Docker to the cluster.
extension DockerImport {
    /// How long containers without a health check are watched after their start.
    private static let watchTime = Duration.seconds(2)

    /// Imports an application, or continues where an earlier run ended.
    ///
    /// - Throws: `Failure` whose hint says where the application runs now.
    package func run(_ name: String) async throws {
        var application: Application
        do {
            let inventory = try await inventory()
            application = try await self.application(name, in: inventory)
            if application.needsCopy { application = try await prepared(application, inventory) }
        } catch { throw Failure("cannot import \(name): \(error)", hint: await advice(on: name)) }
        var journal = application.needsCopy ? application.journal : application.earlier ?? application.journal
        if journal.members.isEmpty {
            try await copyLast(journal, .toCluster)
            for volume in journal.volumes { try await volume.place(.toCluster, on: host(volume.host)) }
            return
        }
        let start = clock.monotonic
        do {
            if application.needsCopy { try await journals.advance(&journal, to: .stopping) }
            do {
                try await handOver(application, &journal)
            } catch  where application.needsCopy {
                say("  the switch has failed: \(error)")
                try await goBack(&journal, keepingChanges: false)
                throw Abandoned(cause: error)
            }
            if journal.phase != .done { try await journals.advance(&journal, to: .started) }
            say("  starting it in the cluster")
            let running = try await startInCluster(application)
            try await journals.advance(&journal, to: .done)
            let pause = application.needsCopy ? ", \(DurationText.seconds(running - start)) after the stop" : ""
            let isActive =
                journal.services.contains(where: \.isActive) || journal.containers.contains(where: \.isRunning)
            say(
                isActive
                    ? "  \(name) runs in the cluster\(pause)"
                    : "  \(name) is in the cluster, and stopped as it was in Docker")
        } catch let abandoned as Abandoned {
            throw Failure(
                "cannot import \(name): \(abandoned.cause)", hint: "It runs in Docker again, with all its data.")
        } catch {
            throw Failure(
                "the import of \(name) has stopped: \(error)", hint: await advice(on: name, lastKnown: journal))
        }
    }

    /// The hint after a failure. The journal is read again, because another run may have changed it.
    func advice(on name: String, lastKnown: Journal? = nil) async -> String {
        guard let all = try? await journals.all() else {
            return "Run the same command again when the cluster responds." + (lastKnown?.wayBackByHand ?? "")
        }
        return all.first { $0.name == name }?.advice(options.command)
            ?? "It is not in the cluster, and nothing was deleted in Docker. You can import it again."
    }

    /// A switch has failed, and Docker runs the application again.
    private struct Abandoned: Error { let cause: any Error }

    /// Prepares and copies, which can take hours, and returns a new plan for the switch.
    private func prepared(_ application: Application, _ before: Inventory) async throws -> Application {
        try await prepare(application, before)
        if application.earlier == nil { try await copyEarly(application.journal.volumes, .toCluster) }
        guard !application.journal.members.isEmpty else { return application }
        let now = try await self.application(application.name, in: try await inventory())
        guard now.journal.volumes == application.journal.volumes, now.journal.members == application.journal.members,
            Set(now.images) == Set(application.images), now.files.isEmpty, now.networks.isEmpty
        else { throw Failure("it has changed in Docker during the copy. Run the command again") }
        return now
    }

    /// Stops Docker's side, and creates the cluster's side with the data without starting it.
    private func handOver(_ application: Application, _ journal: inout Journal) async throws {
        if journal.phase == .stopping {
            let undo = "\(options.command) --undo \(journal.name.quotedForShell)"
            say("  stopping it in Docker. If this is interrupted, run the command again, or go back with: \(undo)")
            try await stopInDocker(application)
            for (index, container) in journal.containers.enumerated() {
                journal.containers[index].startedAt = try await inspect(container)?.string("State.StartedAt") ?? ""
            }
            try await copyLast(journal, .toCluster)
            try await checkDockerStayedStopped(journal)
            try await journals.advance(&journal, to: .copied)
        } else {
            try await checkDockerStayedStopped(journal)
        }
        // An interrupted way back may have removed some services and containers.
        if journal.phase == .leaving { try await createInCluster(application) }
        guard journal.phase == .copied else { return }
        for volume in journal.volumes { try await volume.place(.toCluster, on: host(volume.host)) }
        try await createInCluster(application)
        for volume in journal.volumes {
            let node = try host(volume.host).names.nodeID
            for slot in volume.slots {
                try await cluster.call(
                    .post, ["cluster", "volumes", "bind"], json: VolumeChoice(task: slot, node: node))
            }
        }
    }

    /// Creates the missing services and containers without starting them.
    private func createInCluster(_ application: Application) async throws {
        for container in application.containers {
            let (engine, name) = (try host(container.state.host).martlet.engine, container.state.name)
            guard try await engine.container(named: name) == nil else { continue }
            try await engine.call(
                .post, ["containers", "create"], query: [("name", name)], json: try await request(for: container))
        }
        let existing = try await cluster.services(of: application.journal).map(\.spec.name)
        for var spec in try await specs(of: application) where !existing.contains(spec.name) {
            spec.isStopped = true
            try await cluster.call(.post, ["services", "create"], json: spec)
        }
    }

    /// Stops what has no volumes first. Without its database, a server cannot finish its requests, and is killed only after a wait.
    private func stopInDocker(_ application: Application) async throws {
        var first = application.journal
        first.volumes = []
        first.services.removeAll { application.volumeUsers.contains($0.id) }
        first.containers.removeAll { application.volumeUsers.contains($0.id) }
        var stopped: Set<String> = []
        for part in [first, application.journal] where part.members != stopped {
            for service in application.services.map(\.source) where !SwarmStop.isStopped(service) {
                let id = service.string("ID")
                guard !stopped.contains(id), part.services.contains(where: { $0.id == id && $0.isActive }) else {
                    continue
                }
                try await update(id) { current in
                    guard current["Spec"] == service["Spec"] else {
                        throw Failure("the service \(service.string("Spec.Name")) has changed in Docker since the plan")
                    }
                    return SwarmStop.stopped(current)
                }
            }
            try await stop(part.containers.filter { !stopped.contains($0.id) })
            try await wait { try await runningInDocker(part) }
            stopped = part.members
        }
    }

    private func stop(_ containers: [Journal.Container]) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for container in containers {
                let docker = try host(container.host).docker.engine
                group.addTask {
                    // With its restart policy, the container would start again at the next boot.
                    let never = JSONValue.object(["RestartPolicy": .object(["Name": .string("no")])])
                    try await docker.call(.post, ["containers", container.id, "update"], json: never)
                    try await docker.call(.post, ["containers", container.id, "stop"])
                }
            }
            try await group.waitForAll()
        }
    }

    /// Makes the last copy of each volume, once nothing on the sending side uses it.
    func copyLast(_ journal: Journal, _ direction: VolumeCopy.Direction) async throws {
        try await wait { try await runningContainer(of: journal, inDocker: direction == .toCluster) }
        for volume in journal.volumes { try await volume.copy(direction, on: host(volume.host), isLast: true) }
    }

    /// - Returns: the time at which everything ran.
    private func startInCluster(_ application: Application) async throws -> Duration {
        // The order in which Docker started the containers follows their dependencies.
        let containers = application.journal.containers.filter(\.isRunning).sorted { $0.startedAt < $1.startedAt }
        for container in containers {
            try await host(container.host).martlet.engine.call(.post, ["containers", container.name, "start"])
        }
        var ids: [String] = []
        for planned in application.services where !planned.spec.isStopped {
            ids.append(try await cluster.setService(planned.spec.name ?? "", stopped: false))
        }
        let begin = clock.monotonic
        var running = begin
        let failures = try await ConvergenceWatch(cluster, clock: clock, timeout: options.timeout).run(ids) {
            _, event in
            if case .converged(_, let time, _) = event { running = max(running, begin + time) }
        }
        if let failure = failures.first { throw failure }
        if !containers.isEmpty { try await clock.pause(for: Self.watchTime) }
        for container in containers {
            let engine = try host(container.host).martlet.engine
            try await wait {
                let state = try await engine.container(named: container.name)?["State"] ?? .null
                if state.string("Health.Status") == "unhealthy"
                    || !state.flag("Running") && state["ExitCode"] != .integer(0)
                {
                    throw Failure("the container \(container.name) has failed. 'clusterctl logs' on its node shows why")
                }
                let isReady =
                    !state.flag("Restarting") && (!state.flag("Running") || state.string("Health.Status") != "starting")
                return isReady ? nil : "the container \(container.name) is not ready"
            }
        }
        return running
    }
}

extension EngineClient {
    /// The container with exactly this name. The API would also take the name for the beginning of an ID.
    func container(named name: String) async throws -> JSONValue? {
        try await find("containers", name, "json").flatMap { $0.containerName == name ? $0 : nil }
    }

    /// Stops or starts the tasks of a service, as `stack stop` and `stack start` do.
    ///
    /// - Returns: the ID of the service.
    @discardableResult
    func setService(_ name: String, stopped: Bool) async throws -> String {
        try await Retry.outOfSequence {
            let service = try await fetch(Service.self, ["services", name])
            guard service.spec.isStopped != stopped else { return service.id }
            var spec = service.spec
            spec.isStopped = stopped
            _ = try await update(service, to: spec, query: [], headers: HTTPHeaders())
            return service.id
        }
    }

    /// The services that have the names of a journal's services.
    func services(of journal: Journal) async throws -> [Service] {
        try await fetch([Service].self, ["services"]).filter { service in
            journal.services.contains { $0.name == service.spec.name }
        }
    }
}
