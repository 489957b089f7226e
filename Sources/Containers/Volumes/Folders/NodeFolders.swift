import Engine
import Model
import Platform

/// The folders of this host in which tasks keep data: their reports, holds and removal.
struct NodeFolders: Sendable {
    /// Containers that a report names for each folder.
    private static let namedContainers = 5

    let containers: ContainerEngine
    let host: VolumeHost
    let loop: EventLoop

    var store: FolderStore { containers.folders }

    /// Runs `body` on a thread of its own.
    private func inspecting<Value: Sendable>(_ body: @escaping @Sendable (FolderInspector) throws -> Value) async throws
        -> Value
    {
        let folders = store.all.filter(\.value.kind.isData).map(\.key)
        return try await runOnThread(named: "folders") { [host] in
            try body(
                FolderInspector(
                    sharedPaths: host.sharedPaths, ownPaths: [host.dataDirectory, host.runDirectory],
                    mounts: try Mounts.all(), folders: folders))
        }
    }

    /// The folder at a path, for an operation or a backup. It need not exist.
    func folder(at path: String) async throws -> HostFolder {
        try await inspecting { [loop] inspector in
            HostFolder(
                name: path, path: try inspector.place(of: path), kind: inspector.look(at: path)?.kind, loop: loop)
        }
    }

    /// Whether the path is on a share. Nil if nothing is there, or if its share is not mounted, as may be the case after a reboot.
    func isShared(_ path: String) async -> Bool? {
        guard let sight = try? await inspecting({ $0.look(at: path) }) else { return nil }
        if sight.kind == .shared { return true }
        let shares = store.all.filter { $0.value.kind == .shared }.keys
        return shares.contains { FolderPath.overlap($0, FolderPath.normalized(path)) } ? nil : false
    }

    // MARK: Reports

    /// Looks at the known folders and at those of the orders, and notes what has changed.
    func report(_ orders: FolderOrders) async throws -> FolderReport {
        let known = store.all
        let paths = Set(orders.used).union(orders.probes.keys).union(known.keys).sorted()
        guard !paths.isEmpty else { return FolderReport() }
        let sights = try await inspecting { inspector in paths.map(inspector.look) }
        let system = zip(paths, sights).filter { $0.1?.kind == .system }.map(\.0)
        let directories = system.isEmpty ? [] : try await inspecting { system.filter($0.mayHoldData) }
        let all = await containers.list()
        var report = FolderReport()
        var changes: [(path: String, entry: FolderStore.Entry?)] = []
        for (path, sight) in zip(paths, sights) {
            let users = all.filter { $0.specification.mounts(folder: path) }
            let isUsed = orders.used.contains(path)
            let entry = Self.entry(
                after: known[path], seeing: sight, usedSince: users.map(\.createdAt).min() ?? loop.time.wall)
            let isKept = entry.map { isUsed || known[path] != nil && ($0.kind.isData || $0.hold != nil) } ?? false
            if entry != nil || known[path]?.kind.isData == false { changes.append((path, isKept ? entry : nil)) }
            let hasContent = sight?.isEmpty == false
            if orders.probes[path] != nil {
                report.findings[path] = hasContent ? .content : sight == nil ? .nothing : .emptyDirectory
            }
            guard let entry, isKept || hasContent && orders.probes[path] != nil else { continue }
            var folder = NodeVolume(folder: path, entry.kind)
            folder.setAside = entry.setAside
            folder.isSystemDirectory = directories.contains(path) ? true : nil
            let others = users.filter { $0.isStandalone && $0.isAlive }.map(\.name).sorted()
            folder.containers = others.isEmpty ? nil : Array(others.prefix(Self.namedContainers))
            report.folders.append(folder)
        }
        await store.change { entries in
            // An operation may have changed an entry meanwhile.
            for (path, entry) in changes where entries[path] == known[path] { entries[path] = entry }
        }
        return report
    }

    /// The entry of a path as it is now; nil if its folder is gone. Pure.
    ///
    /// - Parameter usedSince: when the oldest container that mounts it was created.
    static func entry(after former: FolderStore.Entry?, seeing sight: FolderInspector.Sight?, usedSince: Timestamp)
        -> FolderStore.Entry?
    {
        guard former?.hold == nil else { return former }
        // The disk is not mounted.
        guard let sight, !(former?.kind == .mountPoint && sight.kind == .directory && sight.isEmpty) else { return nil }
        var entry = former ?? FolderStore.Entry(sight.kind)
        entry.kind = sight.kind
        guard let modifiedAt = sight.modifiedAt else { return entry }
        // A task can change the file that it mounts, but cannot replace it.
        if entry.inode != sight.inode {
            entry.watchedSince = former?.inode == nil ? usedSince : modifiedAt
            entry.inode = sight.inode
        }
        if former?.kind == .file || modifiedAt > entry.watchedSince ?? usedSince { entry.kind = .file }
        return entry
    }

    /// Bytes of the files in a folder that is data. This reads all of its directories.
    func size(of path: String) async -> Int64? {
        guard let kind = store[path]?.kind, kind.isData else { return nil }
        return try? await runOnThread(named: "volume-size") {
            kind == .file ? Int64(try Files.size(path)) : try TreeSize.bytes(of: path)
        }
    }

    // MARK: Operations

    /// Keeps further containers from mounting the folder, also after a restart of the daemon.
    ///
    /// - Parameter kind: of a folder that the node does not know yet.
    /// - Throws: `EngineError.conflict` while a container still runs with it. It is held all the same.
    func hold(_ path: String, as kind: FolderKind, by operationID: String) async throws {
        await store.change { $0[path, default: FolderStore.Entry(kind)].hold = operationID }
        try await refuseRunning(with: path)
    }

    /// Lets containers mount the folders again whose operation needs no hold any more.
    func release(where isOver: (_ operationID: String) -> Bool) async {
        let released = store.all.filter { $0.value.hold.map(isOver) == true }
        await store.change { entries in
            for (path, entry) in released where entries[path]?.hold == entry.hold { entries[path]?.hold = nil }
        }
    }

    /// Forgets a folder. Its files are deleted only if an operation has set them aside.
    func remove(_ path: String) async throws {
        guard let entry = store[path] else { return }
        guard entry.hold == nil else {
            throw EngineError(.conflict, "the directory \(path) is being moved or replaced")
        }
        try await refuseRunning(with: path)
        if entry.setAside != nil { try await HostFolder.delete(try await folder(at: path).path, loop: loop) }
        await store.change { $0[path] = nil }
        containers.volumes.wakeListener()
    }

    private func refuseRunning(with path: String) async throws(EngineError) {
        let user = await containers.list().first {
            ($0.isAlive || $0.state == .starting) && $0.specification.mounts(folder: path)
        }
        if let user { throw EngineError(.conflict, "the container \(user.name) still uses the directory \(path)") }
    }
}
