import APIClient
import HTTP
import Model
import Platform

/// The way back to Docker, and the checks of what runs on either side.
extension DockerImport {
    /// The imported applications that the user has named, each with the names of all its parts.
    package func imported() async throws -> [(name: String, parts: [String])] {
        let all = try await journals.all().map { (name: $0.name, parts: $0.names ?? [$0.name]) }
        let known = all.flatMap(\.parts)
        if let unknown = options.names.first(where: { !known.contains($0) }) {
            throw Failure(
                "\(unknown) has not been imported",
                hint: all.isEmpty ? nil : "Imported applications: \(known.joined(separator: ", "))")
        }
        return all.filter { $0.parts.contains(where: options.names.contains) }
    }

    /// Removes an application's services and containers from the cluster, and starts Docker's again. The cluster's volumes stay.
    /// If the data cannot be copied back, the application is started in the cluster again.
    ///
    /// - Parameter keepingChanges: whether Docker gets the data that the application has written in the cluster.
    package func undo(_ name: String, keepingChanges: Bool) async throws {
        guard var journal = try await journals.all().first(where: { $0.name == name }) else {
            throw Failure("\(name) has not been imported")
        }
        do { try await goBack(&journal, keepingChanges: keepingChanges) } catch {
            // The write fails if another run has taken over.
            if journal.phase == .leaving, keepingChanges, (try? await journals.advance(&journal, to: .leaving)) != nil {
                say("  moving back to Docker has failed: \(error)")
                do { try await run(name) } catch let failure as Failure { say("  \(failure.message)") }
            }
            throw Failure("moving back \(name) has stopped: \(error)", hint: await advice(on: name))
        }
        say("  \(name) runs in Docker again")
    }

    func goBack(_ journal: inout Journal, keepingChanges: Bool) async throws {
        for service in journal.services where try await swarm.find("services", service.id) == nil {
            throw Failure("Docker no longer has the service \(service.name)")
        }
        for container in journal.containers where try await inspect(container) == nil {
            throw Failure("Docker no longer has the container \(container.name)")
        }
        if keepingChanges, journal.phase.clusterMayHaveWritten {
            try await checkDockerStayedStopped(journal)
            for volume in journal.volumes { try await checkIsCurrent(volume) }
            try await copyEarly(journal.volumes, .toDocker)
            try await journals.advance(&journal, to: .leaving)
            try await stopInCluster(journal)
            try await copyLast(journal, .toDocker)
            if let running = try await runningContainer(of: journal, inDocker: false) {
                throw Failure("\(running) again")
            }
            // The write fails if another run has taken over during the copy.
            try await journals.advance(&journal, to: .leaving)
            try await removeFromCluster(journal)
            try await journals.advance(&journal, to: .copiedBack)
        } else if journal.phase.clusterMayHaveWritten || [.copied, .discarding].contains(journal.phase) {
            // The write fails if another run has gone on meanwhile.
            try await journals.advance(&journal, to: journal.phase.clusterMayHaveWritten ? .leaving : .discarding)
            try await stopInCluster(journal)
            try await removeFromCluster(journal)
        }
        if journal.phase == .copiedBack {
            if let running = try await runningInDocker(journal) { throw Failure("\(running). Stop it") }
            for volume in journal.volumes { try await volume.place(.toDocker, on: host(volume.host)) }
        }
        try await journals.advance(&journal, to: .returning)
        say("  starting it in Docker")
        try await startInDocker(journal)
        try await journals.remove(journal)
    }

    /// Refuses to copy a volume back if its slots have moved on to a copy on another node.
    private func checkIsCurrent(_ volume: VolumeCopy) async throws {
        let node = try host(volume.host).names
        let other = try await cluster.fetch([VolumeSummary].self, ["cluster", "volumes"]).first {
            $0.name == volume.newName && $0.nodeID != node.nodeID && $0.slots.contains(where: volume.slots.contains)
        }
        if let other { throw Failure("the volume \(volume.newName) is now on \(other.node). Move it to \(node.node)") }
    }

    private func stopInCluster(_ journal: Journal) async throws {
        say("  stopping it in the cluster")
        for service in try await cluster.services(of: journal) {
            try await cluster.setService(service.id, stopped: true)
        }
        for container in journal.containers.reversed() {
            let engine = try host(container.host).martlet.engine
            guard let id = try await engine.container(named: container.name)?.string("Id") else { continue }
            try await engine.call(.post, ["containers", id, "stop"])
        }
    }

    private func removeFromCluster(_ journal: Journal) async throws {
        for service in try await cluster.services(of: journal) {
            try await cluster.call(.delete, ["services", service.id])
        }
        for container in journal.containers.reversed() {
            let engine = try host(container.host).martlet.engine
            guard let id = try await engine.container(named: container.name)?.string("Id") else { continue }
            try await engine.call(.delete, ["containers", id])
        }
        try await wait { try await runningContainer(of: journal, inDocker: false) }
    }

    private func startInDocker(_ journal: Journal) async throws {
        for container in journal.containers.sorted(by: { $0.startedAt < $1.startedAt }) {
            let (docker, path) = (try host(container.host).docker.engine, ["containers", container.id])
            try await docker.call(
                .post, path + ["update"], json: JSONValue.object(["RestartPolicy": container.restartPolicy]))
            if container.isRunning { try await docker.call(.post, path + ["start"]) }
        }
        let active = journal.services.filter(\.isActive)
        for service in active { try await update(service.id, SwarmStop.starting) }
        for service in active {
            try await wait {
                let state = try await swarm.fetch(JSONValue.self, ["services", service.id]).string("UpdateStatus.State")
                let tasks = try await tasks(of: [service]).filter(\.isWanted)
                let isRunning = tasks.allSatisfy { $0.string("Status.State") == "running" }
                return isRunning && (!tasks.isEmpty || state != "updating")
                    ? nil : "\(service.name) does not run in Docker"
            }
            try await update(service.id, SwarmStop.original)
        }
    }

    /// Throws if Docker has run the application since the last copy, so that both sides may have data that the other lacks.
    func checkDockerStayedStopped(_ journal: Journal) async throws {
        var reason = try await runningInDocker(journal)
        for service in journal.services where service.isActive {
            if try await swarm.find("services", service.id).map(SwarmStop.isStopped) == false {
                reason = "the service \(service.name) was started in Docker"
            }
        }
        for container in journal.containers {
            if let now = try await inspect(container), now.string("State.StartedAt") != container.startedAt {
                reason = "the container \(container.name) was started in Docker"
            }
        }
        if let reason {
            throw Failure(
                "\(reason) after the copy, so the two sides have different data. "
                    + "Only --undo --discard-changes can continue, without what was written in the cluster"
            )
        }
    }

    /// Describes a task or container of the application that runs in Docker, or is about to; nil if there is none.
    func runningInDocker(_ journal: Journal) async throws -> String? {
        let task = try await tasks(of: journal.services).first { task in
            let isOnNode = !["new", "pending"].contains(task.string("Status.State"))
            return !task.hasEnded && (isOnNode || task.isWanted && !task.string("NodeID").isEmpty)
        }
        if let task {
            let place = hosts.first { $0.names.dockerID == task.string("NodeID") }?.names.docker ?? "an unknown host"
            return "Docker on \(place) has not stopped the task \(task.string("ID"))"
        }
        return try await runningContainer(of: journal, inDocker: true)
    }

    /// Describes a running container that belongs to the application or mounts one of its volumes; nil if there is none.
    func runningContainer(of journal: Journal, inDocker: Bool) async throws -> String? {
        for pair in hosts {
            let place = pair.names.docker
            let volumes = journal.volumes.filter { $0.host == place }.map { inDocker ? $0.name : $0.newName }
            let names = journal.containers.filter { $0.host == place }.map { "/" + $0.name }
            let found = try await (inDocker ? pair.docker : pair.martlet).engine.list("containers", "json").first {
                entry in
                journal.services.contains { $0.name == entry["Labels"]?["com.docker.swarm.service.name"]?.text }
                    || entry.strings("Names").contains(where: names.contains)
                    || entry.volumeMounts.contains { volumes.contains($0.string("Name")) }
            }
            if let name = found?.strings("Names").first?.dropFirst() {
                return "the container \(name) runs "
                    + (inDocker ? "in Docker on \(place)" : "on the node \(pair.names.node)")
            }
        }
        return nil
    }

    func inspect(_ container: Journal.Container) async throws -> JSONValue? {
        try await host(container.host).docker.engine.find("containers", container.id, "json")
    }

    private func tasks(of services: [Journal.Service]) async throws -> [JSONValue] {
        guard !services.isEmpty else { return [] }
        return try await swarm.list("tasks").filter { task in services.contains { $0.id == task.string("ServiceID") } }
    }

    /// Changes the spec of a swarm's service. The swarm also writes to a service while it updates it, so a conflict is tried again.
    func update(_ id: String, _ change: (JSONValue) throws -> JSONValue) async throws {
        try await Retry.outOfSequence {
            let service = try await swarm.fetch(JSONValue.self, ["services", id])
            let (spec, version) = (try change(service), service.at("Version.Index")?.plain ?? "")
            guard spec != service["Spec"] else { return }
            try await swarm.call(.post, ["services", id, "update"], query: [("version", version)], json: spec)
        }
    }
}
