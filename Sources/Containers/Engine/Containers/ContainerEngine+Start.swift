import DockerAPI
import Glibc
import Images
import Platform

extension ContainerEngine {
    /// Starts a container that was created or has ended, and returns the ID of its first process.
    ///
    /// - Parameter contents: the data of its secrets and configs, by their IDs. They stay in memory until it ends, and nowhere else.
    @discardableResult
    public func start(_ id: String, contents: [String: [UInt8]] = [:]) async throws -> Int32 {
        // Another start may begin between the change and this task's next turn.
        while let life = table[id]?.life, life.isStarting || life.isReleasing {
            await wait(for: id) { !$0.life.isStarting && !$0.life.isReleasing }
        }
        if let refusal = try record(id).life.refusalToStart {
            throw EngineError(.conflict, "container \(id) is \(refusal)")
        }
        send(.startRequested, to: id)
        return try await launch(try record(id), contents)
    }

    /// Takes a container out of the phase `starting`: it runs afterwards, or all that this start made is removed.
    @discardableResult
    func launch(_ record: ContainerRecord, _ contents: [String: [UInt8]] = [:]) async throws -> Int32 {
        let (id, isFirst) = (record.id, record.life.phase == .starting(.requested(after: nil)))
        defer { admittedServers.remove(id) }
        do {
            // A network file system may take long, and other containers need not wait for it.
            try await mountVolumes(of: record)
            await starts.enter()
            defer { starts.leave() }
            // The bundle of a container in a user namespace depends on the runtime, which may have changed with the daemon.
            if record.isStandalone || !isFirst || record.specification.users != nil
                || record.specification.mounts.contains(where: { $0.type == "volume" })
            {
                try await renewBundle(id)
            }
            if record.startedAt == nil {
                try await containerVolumes.fill(for: try self.record(id).specification, areMounted: true)
                try await handOverSeededVolumes(of: try self.record(id))
            }
            try await noteEmptyVolumes(of: try self.record(id))
            await beginFirstStart(of: id)
            let pid = try await spawn(id, contents)
            if admittedServers.contains(id) { await rememberServer(id) }
            return pid
        } catch {
            await undoStart(of: record)
            send(.startFailed("\(error)"), to: id)
            throw error
        }
    }

    private func mountVolumes(of record: ContainerRecord) async throws {
        try folders.refuseHeld(by: record.specification)
        try await checkBindSources(of: record.specification, createsMissing: true)
        // The daemon may have ended before it created them.
        if record.startedAt == nil {
            try await containerVolumes.create(for: record.specification)
            try await renewAnonymousVolumes(of: record)
        }
        let mounts = try await containerVolumes.mountForRun(
            of: record.specification, cgroup: cgroupPath(record.id, record.specification.hostOptions),
            earlierSeeds: earlierSeeds(of: record))
        if mounts != record.specification.mounts { try update(record.id) { $0.mounts = mounts } }
        try await admitServer(record.id)
        if record.startedAt == nil { try await copyFormerData(into: mounts) }
    }

    /// Connects a standalone container to its networks, and writes the bundle again.
    private func renewBundle(_ id: String) async throws {
        var record = try record(id)
        let linkVariables = try await linkVariables(of: record)
        if record.isStandalone {
            record = try await connected(record)
            let network = record.specification.network
            try update(id) {
                $0.network = network
                $0.nameNetworks()
            }
        }
        let bundle = try await bundle(
            record.specification, images.image(named: record.image.description), linkVariables: linkVariables)
        try await roots.mount(bundle, withFiles: true)
    }

    /// Has the monitor create the container, and the runtime start it.
    private func spawn(_ id: String, _ contents: [String: [UInt8]]) async throws -> Int32 {
        let (paths, record) = (paths(id), try record(id))
        // A failed start or the last run may have left these.
        unlink(paths.exitFile)
        unlink(paths.outOfMemoryFile)
        if !record.specification.files.isEmpty {
            try await runOnThread(named: "files") {
                try ContainerFiles(path: paths.files).write(
                    for: record.specification, contents, configuration: paths.configuration)
            }
        }
        if let users = record.specification.users {
            let setup = UserNamespaceSetup(container: record.specification, users: users, paths: paths)
            try await runOnThread(named: "userns") { try setup.run() }
        }
        if let appArmor { try await findProfile(appArmor.profile(of: record.specification.hostOptions), appArmor) }
        let cgroup = monitorCgroupPath(id)
        configuration.reserve?.restore(in: configuration.cgroupParent)
        let runtime = try runtimes.wanted(by: record.specification)
        let made = try await Phase.create.measure {
            try await conmon.create(record, by: runtime, paths: paths, cgroup: cgroup)
        }
        try await containerVolumes.unmountParts(of: record.specification)
        forwardLog(of: record)
        // Identified before it runs: a process that ends at once is still known by then.
        let process = ProcessIdentity(pid: made.container)
        let monitor = ProcessIdentity(pid: made.monitor)
        try await connectClientsBeforeStart(id, process, monitor: made.monitor)
        try await Phase.start.measure { try await runtime.start(id, process: process) }
        send(.started(.init(startedAt: time.wall, process: process, monitor: monitor)), to: id)
        // More clients may have attached during the start.
        connectClients(id, process)
        return made.container
    }

    private func findProfile(_ profile: String, _ appArmor: AppArmor) async throws {
        if try await runOnThread(named: "apparmor", { appArmor.isLoaded(profile) }) { return }
        guard profile == AppArmor.usualProfile else {
            throw EngineError(
                .invalid,
                "the AppArmor profile \(profile.prefix(200)) is not loaded on this node: see apparmor_parser(8)")
        }
        _ = await AppArmor.load(loop: loop)
    }

    /// Removes what a failed start has made.
    private func undoStart(of record: ContainerRecord) async {
        let id = record.id
        try? await runtimes.maker(of: id).delete(id, force: true)
        cgroups.remove(monitorCgroupPath(id))
        unlink(paths(id).exitFile)
        if !record.specification.files.isEmpty {
            let files = ContainerFiles(path: paths(id).files)
            try? await runOnThread(named: "files") { try files.remove() }
        }
        if record.isStandalone { try? await networking.detach(id) }
        await containerVolumes.unmountAfterRun(of: record.specification)
        awaitedStreams.dismiss(id)
    }
}
