import DockerAPI
import Images
public import Model
import Platform

/// Follows the task of a release that starts on an empty volume or bind mount, until it is healthy.
///
/// With `DatabaseRules.guardsFirstStart`, its directories have a `FirstStartMark` meanwhile, which keeps later tasks off incomplete data.
extension ContainerEngine {
    /// The first start that a container is running, or the failed one whose files it mounts; nil if there is neither.
    ///
    /// It also removes the marks of a first start that has finished, and carries out a user's choice about one that has failed.
    public func firstStart(of id: String) async throws -> FirstStart? {
        guard let record = table[id] else { return nil }
        if let targets = record.specification.firstStartMounts {
            let directories = record.topDirectories(at: targets)
            let server = await guardedServer(in: record)
            if await hasFinished(record, isServer: server != nil) {
                let unsynced = await finishFirstStart(of: record, in: directories)
                return unsynced.map { FirstStart(.running, taskID: record.taskID, source: $0.source) }
            }
            if record.isAlive {
                let written = await firstWithFiles(among: directories, of: record)
                guard let source = (written ?? (server == nil ? nil : directories.first))?.source,
                    table[id]?.specification.firstStartMounts != nil
                else { return nil }
                return FirstStart(.running, taskID: record.taskID, source: source)
            }
        }
        return record.guardsFirstStart && !record.isAlive ? try await failedFirstStart(in: record) : nil
    }

    /// Notes and marks the empty directories of a container that is about to start.
    func beginFirstStart(of id: String) async {
        if let record = table[id], !record.guardsFirstStart, let server = await server(in: record), server.isKnown {
            // It will write real data, which no later message may offer to discard.
            for directory in record.topDirectories(of: server) {
                await inspect(directory, of: record, FirstStartMark.remove(from:))
            }
        }
        guard let record = table[id], record.specification.startLimit != nil,
            record.specification.database?.keepsData == true
        else { return }
        let server = await guardedServer(in: record)
        var empty: [DatabaseDirectory] = []
        if let server {
            // Without either, nothing tells the end of the initialization.
            let isObservable = record.healthCheck?.isActive == true || DatabaseStartup.namesScript(record.arguments)
            let directories = record.topDirectories(of: server)
            if isObservable, await firstWithFiles(among: directories, of: record) == nil { empty = directories }
        } else {
            empty = record.topDirectories(at: record.specification.emptyMounts ?? [])
        }
        var targets: [String] = []
        for directory in empty {
            let isUnused = await inspect(directory, of: record) { [isServer = server != nil] path in
                guard record.guardsFirstStart else { return false }
                if !isServer, FirstStartMark(of: path) == .unused { return true }
                try FirstStartMark.beginning(in: path, taskID: record.taskID, service: record.serviceName ?? "")
                    .write(to: path)
                return false
            }
            if isUnused != true { targets.append(directory.target) }
        }
        note(firstStartMounts: targets.isEmpty ? nil : targets, of: id)
    }

    /// Needs no write of its own: the start saves the record, and a stale list is cleared again after a restart of the daemon.
    private func note(firstStartMounts targets: [String]?, of id: String) {
        guard var record = table[id], record.specification.firstStartMounts != targets else { return }
        record.specification.firstStartMounts = targets
        table.replace(record, isSaved: false)
    }

    private func guardedServer(in record: ContainerRecord) async -> DatabaseServer? {
        guard record.guardsFirstStart, let server = await server(in: record), server.isKnown else { return nil }
        return server
    }

    private func hasFinished(_ record: ContainerRecord, isServer: Bool) async -> Bool {
        let isHealthy = record.healthCheck?.isActive != true || record.health?.status == .healthy
        guard isServer, DatabaseStartup.namesScript(record.arguments) else { return isHealthy }
        let scriptEnd = scriptEnds.removeValue(forKey: record.id)
        guard record.isAlive, let pid = record.process?.pid else { return false }
        let age = time.wall - (record.startedAt ?? .zero)
        let hasLeftScript = try? await runOnThread(named: "database") {
            DatabaseStartup.hasLeftScript(pid: pid, age: age)
        }
        let ports = await openPorts(of: record.id, withLoopback: false)
        var startup = DatabaseStartup(
            isHealthy: isHealthy, isListening: !ports.isEmpty, hasLeftScript: hasLeftScript == true)
        guard startup.hasLeftScript else { return startup.isFinished }
        let end = min(scriptEnd ?? time.wall, time.wall)
        if record.healthCheck?.isActive == true { startup.confirmHealth(by: record.health?.checks.last, after: end) }
        if !startup.isFinished { scriptEnds[record.id] = end }
        return startup.isFinished
    }

    /// - Returns: a directory whose files are still being written to the disk. The first start lasts until a later call finds none.
    private func finishFirstStart(of record: ContainerRecord, in directories: [DatabaseDirectory]) async
        -> DatabaseDirectory?
    {
        for directory in directories where record.guardsFirstStart {
            let source = hostPath(of: directory, in: record)
            // Under a key of its own, because a slow sync must not make the directory look unreadable to other checks.
            let isSynced = await directoryInspector.read("sync:" + directory.source) { [log] in
                do { _ = try Self.with(directory, at: source, FirstStartMark.finish(in:)) } catch {
                    log.warning("cannot finish a first start", ["source": directory.source, "error": "\(error)"])
                }
                return true
            }
            if isSynced == nil { return directory }
        }
        note(firstStartMounts: nil, of: record.id)
        return nil
    }

    // MARK: Failures

    private func failedFirstStart(in record: ContainerRecord) async throws -> FirstStart? {
        let server = await guardedServer(in: record)
        let directories =
            server.map(record.topDirectories(of:))
            ?? record.topDirectories(at: record.specification.mounts.map(\.target))
        // A choice about a directory that the managers do not know could not reach this node.
        for directory in directories where isReported(directory) {
            // Two replicas must not both discard the files.
            await volumes.locks.enter(directory.source)
            defer { volumes.locks.leave(directory.source) }
            guard
                case .begun(let taskID, let service, let kept)?? = await inspect(
                    directory, of: record, FirstStartMark.init(of:)),
                !table.all.contains(where: { $0.taskID == taskID && ($0.isAlive || $0.life.isStarting) }),
                server != nil || service == record.serviceName && !isShared(directory, by: record)
            else { continue }
            let failed = FirstStart(.failed, taskID: taskID, source: directory.source)
            let choice = failed.choice(among: record.specification.database?.choices ?? [])
            if choice == .discard {
                log.warning("discarding the files of a first start", ["source": directory.source, "task": taskID])
                let source = hostPath(of: directory, in: record)
                try await runOnThread(named: "database") {
                    _ = try Self.with(directory, at: source) { try FirstStartMark.discardFiles(in: $0, keeping: kept) }
                }
            } else if await firstWithFiles(among: [directory], of: record) == nil || choice == .accept {
                await inspect(directory, of: record, FirstStartMark.remove(from:))
            } else {
                return failed
            }
        }
        return nil
    }

    /// Whether another service writes there too, so that the files may be its own.
    private func isShared(_ directory: DatabaseDirectory, by record: ContainerRecord) -> Bool {
        table.all.contains { other in
            other.serviceName != record.serviceName && other.specification.database?.keepsData != false
                && other.topDirectories(at: other.specification.mounts.map(\.target)).contains {
                    FolderPath.overlap($0.fullPath, directory.fullPath)
                }
        }
    }

    // MARK: Directories

    /// A directory that cannot be read counts as one with files.
    private func firstWithFiles(among directories: [DatabaseDirectory], of record: ContainerRecord) async
        -> DatabaseDirectory?
    {
        for directory in directories where await inspect(directory, of: record, EmptyVolumes.hasNoFiles(at:)) != true {
            return directory
        }
        return nil
    }

    /// Runs blocking work on a directory. Nil if that is missing, does not respond, or has no extended attributes: its task starts anyway.
    @discardableResult
    private func inspect<Value: Sendable>(
        _ directory: DatabaseDirectory, of record: ContainerRecord, _ body: @escaping @Sendable (String) throws -> Value
    ) async -> Value? {
        let source = hostPath(of: directory, in: record)
        let value = await directoryInspector.read(directory.source) { [log] () -> Value? in
            do { return try Self.with(directory, at: source, body) } catch {
                log.warning("cannot follow a first start", ["source": directory.source, "error": "\(error)"])
                return nil
            }
        }
        return value ?? nil
    }

    private static func with<Value>(
        _ directory: DatabaseDirectory, at source: String?, _ body: (String) throws -> Value
    )
        throws -> Value?
    {
        guard let source, Files.isDirectory(source),
            let top = try RootDirectory(path: source).openDirectory(directory.path.joined(separator: "/"))
        else { return nil }
        let opened = OpenDirectory(top)
        return try withExtendedLifetime(opened) { try body(opened.path) }
    }
}

extension ContainerRecord {
    fileprivate var taskID: String { specification.labels[TaskLabels.taskID] ?? id }

    fileprivate var guardsFirstStart: Bool {
        specification.database?.guardsFirstStart == true && specification.database?.keepsData == true
    }

    /// The top directories of the writable volumes and bind mounts among these.
    fileprivate func topDirectories(at targets: [String]) -> [DatabaseDirectory] {
        targets.compactMap { DatabaseDirectory(at: FolderPath.normalized($0), among: specification.mounts) }
    }

    /// The top directories of the mounts in which a server keeps its data.
    fileprivate func topDirectories(of server: DatabaseServer) -> [DatabaseDirectory] {
        topDirectories(at: (server.directories.isEmpty ? server.otherDirectories : server.directories).map(\.target))
    }
}
