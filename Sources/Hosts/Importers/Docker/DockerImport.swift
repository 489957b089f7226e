package import APIClient
import HTTP
import Model
import Platform

/// Moves the applications of a Docker Engine or swarm into a cluster, one at a time, and back.
package struct DockerImport: Sendable {
    /// The user's choices.
    package struct Options: Sendable {
        /// The applications to import; empty for all.
        package var names: [String] = []
        /// Whether the user has copied the mounted folders of hosts to nodes that are other machines.
        package var hasHostPaths = false
        /// The limit of each wait for tasks and containers to stop or run.
        package var timeout = ConvergenceWatch.defaultTimeout
        /// The command line without its names and `--undo`, for advice.
        package var command = "clusterctl import docker"

        package init() {}
    }

    /// What an import would do.
    package struct Plan: Sendable {
        package var lines: [String] = []
        /// The applications that can be imported.
        package var ready: [String] = []
        /// The applications that have obstacles.
        package var refused: [String] = []
    }

    let cluster: EngineClient
    /// The first is a manager if Docker is a swarm.
    let hosts: [HostPair]
    /// The path of Docker's socket on each host.
    let socket: String
    let journals: JournalStore
    let options: Options
    let clock = SystemTime()
    let say: @Sendable (String) -> Void

    /// Connects to all hosts.
    ///
    /// - Parameters:
    ///   - isLocal: whether `cluster` is reached by a socket of this machine.
    ///   - say: prints a line of progress.
    package init(
        from source: DockerSource, to cluster: EngineClient, isLocal: Bool, options: Options,
        say: @escaping @Sendable (String) -> Void
    ) async throws {
        let (id, hosts) = try await source.connect(to: cluster, isLocal: isLocal)
        (self.cluster, self.hosts, self.options, self.say) = (cluster, hosts, options, say)
        socket = source.socket
        journals = JournalStore(cluster: cluster, source: id)
    }

    /// Reads both sides and changes nothing.
    ///
    /// - Parameter size: formats a number of bytes.
    package func plan(size: (Int64) -> String) async throws -> Plan {
        let all = Planner.applications(in: try await inventory())
        if let unknown = options.names.first(where: { name in !all.contains { $0.names.contains(name) } }) {
            throw Failure(
                "Docker has no application \(unknown)", hint: "It has: \(all.flatMap(\.names).joined(separator: ", "))")
        }
        var (plan, notes) = (Plan(), Set<String>())
        for application in all where options.names.isEmpty || application.names.contains(where: options.names.contains)
        {
            let application = try await checked(application)
            var sizes: [VolumeCopy: String] = [:]
            for volume in application.journal.volumes where application.needsCopy {
                sizes[volume] = size(try await volume.size(.toCluster, on: host(volume.host)))
            }
            plan.lines += application.lines(sizes: sizes)
            notes.formUnion(application.generalNotes)
            if !application.obstacles.isEmpty {
                plan.refused.append(application.name)
            } else if application.earlier?.phase != .done, !application.isEmpty {
                plan.ready.append(application.name)
            }
        }
        plan.lines += notes.sorted().map { "Note: \($0)" }
        return plan
    }

    var swarm: EngineClient { hosts[0].docker.engine }

    func host(_ name: String) throws -> HostPair {
        guard let pair = hosts.first(where: { $0.names.docker == name }) else {
            throw Failure("Docker no longer has the host \(name)")
        }
        return pair
    }

    func inventory() async throws -> Inventory {
        try await Inventory(reading: hosts, cluster: cluster, journals: try await journals.all())
    }

    /// The plan of one application as of now.
    ///
    /// - Throws: `Failure` if it has obstacles.
    func application(_ name: String, in inventory: Inventory) async throws -> Application {
        guard let found = Planner.applications(in: inventory).first(where: { $0.name == name }) else {
            throw Failure("Docker no longer has \(name)")
        }
        let application = try await checked(found)
        guard application.obstacles.isEmpty else { throw Failure(application.obstacles.joined(separator: "\n")) }
        return application
    }

    /// Adds the obstacles that the managers and the hosts know.
    private func checked(_ application: Application) async throws -> Application {
        var application = application
        guard application.needsCopy else { return application }
        for (name, path) in application.hostPaths {
            let pair = try host(name)
            let isThere = try await pair.martlet.shell.numbers("look for \(path)", #"[ ! -e "$1" ] || echo 1"#, [path])
            if isThere.isEmpty || !options.hasHostPaths {
                application.refuse(
                    "\(path) of \(name) is mounted, and is not copied. Copy it to \(pair.names.node), and use --host-paths-copied"
                )
            }
        }
        for name in Set(application.journal.volumes.map(\.host)).sorted() {
            let pair = try host(name)
            for (shell, place) in [(pair.docker.shell, name), (pair.martlet.shell, pair.names.node)]
            where try await shell.numbers("look for rsync", "! command -v rsync || echo 1", []).isEmpty {
                application.refuse("\(place) needs the package rsync")
            }
        }
        guard application.obstacles.isEmpty, !application.services.isEmpty else { return application }
        let objections = try await cluster.fetch(
            [DeploymentObjection].self, ["cluster", "services", "check"], method: .post, json: application.deployment)
        for objection in objections {
            application.refuse("\(objection.kind) \(objection.name): \(EngineError.plain(objection.message))")
        }
        return application
    }

    /// Asks until nothing is missing.
    ///
    /// - Parameter missing: describes what is still awaited; nil ends the wait.
    func wait(while missing: () async throws -> String?) async throws {
        let deadline = clock.monotonic + options.timeout
        while let reason = try await missing() {
            guard clock.monotonic < deadline else { throw Failure("timed out, and \(reason)") }
            try await clock.pause(for: .milliseconds(200))
        }
    }
}
