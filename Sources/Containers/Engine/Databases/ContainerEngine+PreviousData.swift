import Glibc
import Images
import Model
import Platform

/// Keeps the database of a task from starting empty, or on older files, while the data that it last used is on this node.
extension ContainerEngine {
    /// Compares a new container with the last run of its database, before its volumes are created. Notes what it has to copy.
    ///
    /// - Throws: `EngineError.conflict` if a user has yet to choose.
    func checkPreviousData(of container: ContainerRecord, image: Image) async throws {
        guard let rules = container.specification.database,
            let server = DatabaseServer(container, image: image.configuration.execution),
            let run = DatabaseRun(server, at: time.wall)
        else { return }
        var undecided: DirectoryChange?
        let known = databaseHistory.predecessors(of: run, stackServices: rules.stackServices)
        let moved = rules.renamedData.flatMap { movedRun(of: $0, before: run) }
        for previous in [moved].compactMap(\.self) + known {
            if previous.slot == run.slot, undecided != nil || !run.differs(from: previous) { break }
            var changes: [DirectoryChange] = []
            for old in previous.directories {
                if let change = await change(from: old, of: previous, to: run, server) { changes.append(change) }
            }
            if let open = changes.first(where: { !rules.acceptsAnyData && !Self.isDecided($0, for: container) }) {
                undecided = undecided ?? open
            } else if !changes.isEmpty
                || (previous.directories + (undecided == nil ? previous.left : [])).contains(where: run.uses)
            {
                return try follow(previous, with: changes, in: container.id)
            }
        }
        if let undecided { throw undecided.refusal }
    }

    /// Stands for the last run of a database whose data a move or a restore has brought here. The history lacks that run.
    private func movedRun(of use: ClusterVolume.Use, before run: DatabaseRun) -> DatabaseRun? {
        let directory = DatabaseDirectory(
            source: use.source, target: use.target, rest: run.directories.first { $0.target == use.target }?.rest ?? [],
            isAnonymous: volumes.volume(use.source)?.isAnonymous == true)
        let own = databaseHistory.last(like: run)
        guard own?.renamedSlot != use.slot else { return nil }
        var previous = run
        // After a rollback, the slot has its files from before the rename.
        previous.left = own?.directories ?? []
        previous.slot = use.slot
        previous.service = String(use.slot.cut(byte: ".").before)
        previous.directories = [directory]
        previous.unmountedDirectory = nil
        previous.arrivals = arrival(of: directory).map { [$0] }
        return previous.arrivals != nil && databaseHistory.last(like: previous) == nil ? previous : nil
    }

    private static func isDecided(_ change: DirectoryChange, for container: ContainerRecord) -> Bool {
        if isCopiedByMount(change, in: container.specification) { return true }
        guard let choice = change.choice(among: container.specification.database?.choices ?? []) else { return false }
        return !choice.copies || change.canCopy
    }

    /// Whether the managers have the whole source copied, which fills only an empty one.
    private static func isCopiedByMount(_ change: DirectoryChange, in container: ContainerSpecification) -> Bool {
        change.content == .nothing && change.old.path == change.new.path
            && container.mounts.contains { $0.target == change.new.target && $0.copiedFrom == change.old.source }
    }

    private func follow(_ previous: DatabaseRun, with changes: [DirectoryChange], in id: String) throws {
        try update(id) { container in
            guard var rules = container.database else { return }
            if !container.name.hasPrefix(bytes: previous.slot + ".") { rules.renamedSlot = previous.slot }
            for change in changes
            where change.choice(among: rules.choices)?.copies == true && change.canCopy
                && !Self.isCopiedByMount(change, in: container)
            {
                rules.copies.append(.init(from: change.old, to: change.new))
                for index in container.mounts.indices where container.mounts[index].target == change.new.target {
                    container.mounts[index].copiedFrom = nil
                    if change.new.rest.isEmpty { container.mounts[index].volume?.skipsImageContent = true }
                }
            }
            container.database = rules
        }
    }

    /// Nil if the run keeps the old directory, if that has no data, or if the new one has files from somewhere else.
    private func change(
        from old: DatabaseDirectory, of previous: DatabaseRun, to run: DatabaseRun, _ server: DatabaseServer
    )
        async -> DirectoryChange?
    {
        let container = server.container
        if let path = run.unmountedDirectory, previous.unmountedDirectory == nil {
            guard await hasData(old, of: server) else { return nil }
            let new = DatabaseDirectory(source: "container:" + path, target: path)
            return DirectoryChange(previous: previous, run: run, old: old, new: new, content: .unmounted)
        }
        let added = run.directories.filter { !previous.directories.contains(where: $0.isSame) }
        guard !run.directories.contains(where: old.isSame),
            let new = added.first(where: { $0.target == old.target }) ?? added.first,
            !new.isAnonymous || container.specification.volumeOwner != nil,
            await hasData(old, of: server),
            let was = await identity(of: old, in: nil), await identity(of: new, in: nil)?.matches(was) == false
        else { return nil }
        let content: DirectoryChange.Content
        if !new.isBind, volumes.volume(new.source) == nil {
            // A share, a plugin or the project may provide files.
            let use = container.specification.mounts.first { $0.target == new.target }?.volume
            guard NodeVolume.mounting(driver: use?.driver, options: use?.driverOptions) == nil, use?.seed?.image == nil
            else { return nil }
            content = .nothing
        } else if let present = await entries(of: new, besides: old), present.isEmpty || isOlder(new, than: previous) {
            content = present.isEmpty ? .nothing : .olderFiles
        } else {
            return nil
        }
        return DirectoryChange(previous: previous, run: run, old: old, new: new, content: content)
    }

    /// Whether a database has left a directory. For one that it has left on another node, the only sign is that it came with its data.
    private func isOlder(_ directory: DatabaseDirectory, than previous: DatabaseRun) -> Bool {
        if let left = previous.left.first(where: directory.isSame) { return !isRestored(left, after: previous) }
        guard let operation = arrival(of: directory) else { return false }
        return previous.arrivals?.contains(operation) == true
    }

    /// Whether a restore or a move has replaced a directory that a run has left, and not its current ones, since its server last ran.
    private func isRestored(_ left: DatabaseDirectory, after previous: DatabaseRun) -> Bool {
        left.arrivedBy != arrival(of: left) && previous.directories.allSatisfy { $0.arrivedBy == arrival(of: $0) }
            && !table.all.contains { $0.isAlive && previous.isOfSlot($0) }
    }

    /// Whether a directory has files about which a user is asked.
    private func hasData(_ directory: DatabaseDirectory, of server: DatabaseServer) async -> Bool {
        guard isReported(directory), let names = await entries(of: directory), !names.isEmpty else { return false }
        // A cache writes a snapshot when it stops. An append-only file shows that its data matters.
        return !server.program.isKeyValueStore || names.contains { $0.hasPrefix(bytes: "appendonly") }
    }

    /// Whether the managers have a record of the source, in which they can store a choice.
    func isReported(_ directory: DatabaseDirectory) -> Bool {
        guard !directory.isBind else { return folder(around: directory)?.kind.isData == true }
        return volumes.volume(directory.source).map { !$0.isAnonymous || $0.owner != nil } ?? false
    }

    private func folder(around directory: DatabaseDirectory) -> FolderStore.Entry? {
        folders.all.filter { Files.isWithin(directory.source, $0.key) }.max { $0.key.utf8.count < $1.key.utf8.count }?
            .value
    }

    private func arrival(of directory: DatabaseDirectory) -> String? {
        directory.isBind ? folder(around: directory)?.arrivedBy : volumes.volume(directory.source)?.arrivedBy
    }

    /// The names at the top of a directory. Empty if it is missing or has no files at any depth; nil if it cannot be read now.
    private func entries(of directory: DatabaseDirectory) async -> [String]? {
        guard let source = hostPath(of: directory, in: nil) else { return nil }
        let names = await directoryInspector.read(directory.source) { () -> [String]? in
            guard Files.exists(source) else { return [] }
            do {
                guard let top = try RootDirectory(path: source).openDirectory(directory.path.joined(separator: "/"))
                else {
                    return []
                }
                let opened = OpenDirectory(top)
                return try withExtendedLifetime(opened) {
                    EmptyVolumes.hasNoFiles(opened.descriptor.rawValue) ? [] : try Files.list(opened.path)
                }
            } catch { return nil }
        }
        return names ?? nil
    }

    /// The names at the top of a directory, without the entry that leads to `inner`.
    private func entries(of directory: DatabaseDirectory, besides inner: DatabaseDirectory) async -> [String]? {
        let names = await entries(of: directory)
        guard let child = inner.fullPath.after(bytes: directory.fullPath + "/")?.split(byte: "/").first else {
            return names
        }
        return names?.filter { $0 != child && !$0.hasPrefix(bytes: ".") && FolderContent.isData($0) }
    }

    // MARK: Starts

    /// The copies that a container has yet to make.
    func pendingCopies(of container: ContainerRecord) -> [DatabaseRules.Copy] {
        container.startedAt == nil ? container.specification.database?.copies ?? [] : []
    }

    /// Copies the previous data to the server's directories. Their own files move to a hidden directory in them.
    func copyPreviousData(of server: DatabaseServer) async throws {
        let copies = pendingCopies(of: server.container)
        guard !copies.isEmpty else { return }
        for copy in copies {
            try await copyData(of: copy.to.target, from: copy.from.name(withPath: true), to: copy.to.source) {
                let from = try await open(copy.from, in: nil, creating: false)
                let to = try await open(copy.to, in: server.container, creating: true)
                try await FolderContent(of: to.path, loop: loop).replace(with: from.path, at: time.wall)
                withExtendedLifetime((from, to)) {}
            }
        }
        // A start that fails from here on must not copy again.
        await remember(server, at: time.wall)
    }

    private func open(_ directory: DatabaseDirectory, in container: ContainerRecord?, creating: Bool) async throws
        -> OpenDirectory
    {
        guard let source = hostPath(of: directory, in: container) else { throw VolumeStore.missing(directory.source) }
        return try await runOnThread(named: "database") {
            let root = try RootDirectory(path: source)
            let path = directory.path.joined(separator: "/")
            if creating { try root.makeDirectory(path) }
            guard let descriptor = try root.openDirectory(path) else {
                throw EngineError(.notFound, "\(directory.name(withPath: true)) is not a directory")
            }
            return OpenDirectory(descriptor)
        }
    }

    /// Adds a container that has started to the history, if it is the database server of a task.
    func rememberServer(_ id: String) async {
        guard let container = table[id], container.serviceName != nil, let startedAt = container.startedAt,
            let server = await server(in: container)
        else { return }
        await remember(server, at: startedAt)
    }

    /// Adds the containers that an earlier version has started, or that started just before the daemon ended.
    func rememberEarlierServers() async {
        let started = list().filter {
            $0.serviceName != nil && $0.startedAt != nil && ($0.specification.database == nil || $0.isAlive)
        }
        for container in started.sorted(by: { $0.startedAt ?? .zero < $1.startedAt ?? .zero }) {
            guard let server = await server(in: container),
                let run = DatabaseRun(server, at: container.startedAt ?? .zero),
                databaseHistory.last(like: run).map({ $0.startedAt < run.startedAt }) ?? true
            else { continue }
            await remember(server, at: run.startedAt)
        }
    }

    /// Notes that a server has outlasted the restores of the directories that it had left, so those have older files again.
    func rememberExit(of container: ContainerRecord) async {
        guard container.startedAt != nil, databaseHistory.noteArrivals(leftBy: container, arrival(of:)) else { return }
        await writeHistory()
    }

    private func remember(_ server: DatabaseServer, at time: Timestamp) async {
        guard var run = DatabaseRun(server, at: time) else { return }
        for index in run.directories.indices { run.directories[index].arrivedBy = arrival(of: run.directories[index]) }
        run.arrivals = run.directories.compactMap(\.arrivedBy)
        databaseHistory.add(run)
        databaseHistory.noteArrivals(leftBy: server.container, arrival(of:))
        await writeHistory()
    }

    /// If the file cannot be written, the change lasts until the daemon ends. A full disk must not keep a database from starting.
    private func writeHistory() async {
        await historyWrites.enter()
        defer { historyWrites.leave() }
        do {
            let (bytes, file) = (try JSON.encode(databaseHistory), configuration.databaseHistoryFile)
            try await runOnThread(named: "database") { try Files.replace(file, with: bytes, mode: 0o600) }
        } catch { log.error("cannot write the history of databases", ["error": "\(error)"]) }
    }
}

/// A directory that child processes can name without following the links that a container may have put on its path.
final class OpenDirectory: Sendable {
    let descriptor: Descriptor

    init(_ descriptor: consuming Descriptor) { self.descriptor = descriptor }

    var path: String { "/proc/\(getpid())/fd/\(descriptor.rawValue)/." }
}

extension ContainerEngine.Configuration {
    var databaseHistoryFile: String { dataDirectory + "/databases.json" }
}

extension FolderContent {
    /// Copies another directory here. The present content moves to `.martlet-old-TIME`, unless it is part of an interrupted copy.
    fileprivate func replace(with source: String, at time: Timestamp) async throws {
        if try !Self.isEmpty(directory), !Files.exists("\(directory)/\(Self.workPrefix)copied") {
            let aside = "\(directory)/\(Self.workPrefix)\(NodeVolume.SetAside.suffix(at: time))"
            try checked(mkdir(aside, 0o700), "mkdir", aside)
            try await move(to: aside)
        }
        try await fill(from: source)
    }
}
