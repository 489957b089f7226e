import Engine
import Glibc
import Model
import Platform

/// A node's part in a move or restore, for one folder of the host. Each function can be repeated after a crash.
struct FolderStep: Sendable {
    let volume: NodeVolume
    let operation: VolumeOperation
    let folders: NodeFolders

    private var path: String { volume.name }
    private var kind: FolderKind { volume.folderKind == .file ? .file : .directory }
    private var folder: HostFolder {
        get async throws {
            var folder = try await folders.folder(at: path)
            let all = operation.volumes.map(\.name).filter(NodeVolume.isFolder)
            if let outer = FolderPath.root(of: path, among: all), outer != path {
                folder.outerWorkDirectory = try await folders.folder(at: outer).workDirectory
            }
            return folder
        }
    }

    /// For an undo: the restore of this folder.
    private var undone: ClusterVolume.Restore? {
        if case .undo(let restores) = operation.kind { restores[path] } else { nil }
    }

    /// Exists once a recovery has chosen to keep the present content.
    private var keptMark: String { get async throws { try await folder.workFolder(operation.id) + "/kept" } }

    /// Whether a recovery has chosen to keep the current content.
    var isKept: Bool { get async throws { Files.exists(try await keptMark) } }

    /// Whether the data is complete on this node, and may have been installed in part.
    var hasArrived: Bool { folders.store[path]?.arrivedBy == operation.id }

    /// Creates the directory that collects the data, and returns it.
    ///
    /// - Throws: `EngineError` if a move finds content at the path. A restore sets that aside later.
    func incoming(startsEmpty: Bool = false) async throws -> String {
        let folder = try await folder
        try check(folder)
        if startsEmpty { try await folder.cleanUp(after: operation.id) }
        try folder.createIncoming(for: operation.id)
        return folder.incoming(for: operation.id)
    }

    private func check(_ folder: HostFolder) throws(EngineError) {
        guard operation.course.origin == .source, folder.hasContent else { return }
        throw EngineError(.invalid, "\(path) exists there and is not empty. Rename or remove it first")
    }

    /// Decides whether a recovery keeps the present content, because it has survived the loss of the cluster and is newer than the backup.
    /// A folder of less than half the size is probably a fresh checkout of the project.
    func keepsSurvivor() async throws -> Bool {
        let (folder, mark) = (try await folder, try await keptMark)
        guard let savedAt = operation.survivorsAfter?[path], folder.hasContent else { return false }
        if Files.exists(mark) { return true }
        let newer = try await Program.find.run(
            folder.path, "-name", FolderContent.workPrefix + "*", "-prune", "-o", "-type", "f", "-newermt",
            "@\(savedAt.seconds)", "-print", "-quit", loop: folders.loop)
        let size = try await runOnThread(named: "volume-size") {
            Files.isDirectory(folder.path) ? try TreeSize.bytes(of: folder.path) : Int64(try Files.size(folder.path))
        }
        guard !newer.isEmpty, size >= (volume.size ?? 0) / 2 else { return false }
        try Files.createDurableDirectories(mark, mode: 0o700)
        return true
    }

    /// Makes a restored folder the folder's content.
    ///
    /// - Parameter isFetched: false for a folder whose files come with one that contains it.
    /// - Returns: a message about the content that was there before; nil if there was none.
    func installBackup(isFetched: Bool) async throws -> String? {
        let isKept = try await isKept
        if isKept || !isFetched {
            await folders.store.change { $0[path] = $0[path] ?? FolderStore.Entry(kind) }
            folders.containers.volumes.wakeListener()
            guard isKept else { return nil }
            return "\(path) has files that are newer than its backup, so it is kept as it is. "
                + "'clusterctl backup restore \(path)' restores the backup"
        }
        try await install()
        let aside = try await folder.asidePath(at: operation.createdAt)
        return Files.exists(aside) ? "\(path) had content already, which is set aside as \(aside)" : nil
    }

    /// Whether the content that a restore has replaced still exists. If it has replaced nothing, an empty directory stands for that.
    func prepareUndo(of restore: ClusterVolume.Restore) async throws -> Bool {
        let (folder, entry) = (try await folder, folders.store[path])
        let previous = folder.asidePath(at: restore.setAsideAt)
        // A node that gives a directory up leaves an empty one where it is.
        if restore.previousNodeID != nil {
            return Files.exists(previous) || folder.kind == .directory && !folder.hasContent
        }
        guard entry?.arrivedBy == restore.operationID, entry?.wasEmpty == true, kind == .directory, folder.kind != nil
        else {
            return Files.exists(previous)
        }
        try Files.createDirectories(previous)
        for program in ["chown", "chmod"] {
            try await Program(program, package: "coreutils", diesWithParent: true).run(
                "--reference=\(folder.path)", "--", previous, loop: folders.loop)
        }
        return true
    }

    /// Makes the collected data the folder's content. An undo takes the content that its restore has set aside.
    func install() async throws {
        if !hasArrived {
            try check(try await folder)
            try await folders.hold(path, as: kind, by: operation.id)
            try await setAside(as: .replaced)
            let wasEmpty = !Files.exists(try await folder.asidePath(at: operation.createdAt))
            await folders.store.change { entries in
                entries[path] = FolderStore.Entry(kind)
                entries[path]?.wasEmpty = wasEmpty ? true : nil
                entries[path]?.hold = operation.id
                entries[path]?.arrivedBy = operation.id
            }
        }
        if let restore = undone {
            let previous = try await folder.asidePath(at: restore.setAsideAt)
            try await folder.install(previous)
            rmdir(previous)
            await folders.store.change { $0[previous] = nil }
        } else {
            try await folder.install(from: operation.id, isFile: kind == .file)
        }
        // The tasks may start before this node hears that the operation is done.
        await folders.store.change { $0[path]?.hold = nil }
    }

    /// Leaves the folder on the node that has the data now, and sets it aside on the other one.
    func cleanUp(on nodeID: String) async throws {
        // A path that cannot take data has got none.
        guard let folder = try? await folder else { return await folders.release { $0 == operation.id } }
        let isDone = operation.phase == .done
        let isInPlace = operation.sourceID == operation.targetID
        if isDone, nodeID != operation.targetID {
            try await giveUp(as: operation.course.formerData)
        } else if !isDone, isInPlace, hasArrived || Files.exists(folder.asidePath(at: operation.createdAt)) {
            // A part of the former content is set aside already. The tasks must not start without either.
            try await install()
        } else if !isDone, hasArrived, folder.kind == .mountPoint || !hasIncoming(folder) {
            try await install()
            try await giveUp(as: .moved, at: undone?.setAsideAt ?? operation.createdAt + .seconds(1))
        } else if !isDone, hasArrived {
            await folders.store.change { $0[path] = nil }
        }
        await folders.release { $0 == operation.id }
        try await folder.cleanUp(after: operation.id)
    }

    private func hasIncoming(_ folder: HostFolder) -> Bool {
        (try? FolderContent.isEmpty(folder.incoming(for: operation.id))) == false
    }

    private func giveUp(as reason: NodeVolume.SetAside, at time: Timestamp? = nil) async throws {
        guard folders.store[path] != nil else { return }
        try await folders.hold(path, as: kind, by: operation.id)
        try await setAside(as: reason, at: time)
        await folders.store.change { $0[path] = nil }
    }

    /// The entry comes first, so that no crash leaves data that nobody lists.
    ///
    /// - Parameter time: for its name; nil for the beginning of the operation.
    private func setAside(as reason: NodeVolume.SetAside, at time: Timestamp? = nil) async throws {
        let (folder, time) = (try await folder, time ?? operation.createdAt)
        guard folder.hasContent else { return }
        var entry = FolderStore.Entry(folder.kind == .unchangedFile ? .file : .directory)
        entry.setAside = reason
        await folders.store.change { $0[folder.asidePath(at: time)] = entry }
        try await folder.setAside(at: time)
        Logger("volumes").info("folder set aside", ["folder": path, "reason": reason.rawValue])
    }
}
