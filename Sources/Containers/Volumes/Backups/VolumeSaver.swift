import Engine
import Model
import Platform
import Synchronization

/// Backs up volumes of this node as of one moment.
///
/// A volume of the driver `martlet` is read from a snapshot. A plain one is read while its tasks run. If it has changed meanwhile, the
/// changed files are copied while they are paused, and uploaded afterwards (`FrozenTree`).
struct VolumeSaver: Sendable {
    private struct Part: Sendable {
        let item: VolumeBackupRequest.Item
        let volume: Volume
        let folder: String
        var summary: Restic.Summary?
        var method = VolumeBackup.Method.snapshot
        /// Nil unless its tasks may be paused for it.
        var changes: ChangedFiles?
        /// See `SavedVolume.firstPassID` and `SavedVolume.warning`.
        var firstPassID: String?
        var warning: String?
    }

    /// Why the changed files cannot be saved from a local copy.
    private struct CopyFailure: Error {
        let reason: String
    }

    private enum Limits {
        static let command: Duration = .seconds(6 * 3_600)
        static let commandOutput = 300
    }

    /// Names the work folder of a single file.
    private static let purpose = "backup"
    /// Names the work folder with the `FrozenTree` of a folder.
    private static let treePurpose = "frozen"

    let request: VolumeBackupRequest
    let parts: VolumeParts
    let meter: Restic.Meter

    private var restic: Restic { parts.restic(request.repository) }

    /// Runs the commands of the services. They need no turn of the node, so one that hangs holds up no other volume.
    func runCommands() async throws {
        try Program.restic.require()
        for (container, command) in request.commands.sorted(by: { $0.key < $1.key }) {
            try await run(command, in: container)
        }
    }

    /// Saves the volumes, after `runCommands`.
    func run() async throws -> [SavedVolume] {
        var tooLarge: [String: SavedVolume] = [:]
        var wanted: [Part] = []
        for item in request.items {
            let part = try await find(item)
            if let answer = try await refusal(of: part) {
                tooLarge[part.item.name] = answer
            } else {
                wanted.append(part)
            }
        }
        var saved = try await save(wanted).makeIterator()
        return request.items.compactMap { tooLarge[$0.name] ?? saved.next() }
    }

    /// The answer for a folder that exceeds its size limit; nil if it is to be saved.
    private func refusal(of part: Part) async throws -> SavedVolume? {
        guard let limit = part.item.sizeLimit else { return nil }
        let size = try await runOnThread(named: "volume-size") { [path = part.folder] in
            Files.isDirectory(path) ? try TreeSize.bytes(of: path) : Int64(try Files.size(path))
        }
        guard size > limit else { return nil }
        var answer = SavedVolume(snapshotID: "", size: size, labels: [:], method: .idle)
        answer.isTooLarge = true
        return answer
    }

    private func save(_ wanted: [Part]) async throws -> [SavedVolume] {
        var all = wanted
        // From here on, each write changes the time of its file, also one to a mapped page.
        let begin = parts.loop.time.wall
        for part in all where part.volume.lineage == nil { try await FileSystem(path: part.folder).sync() }
        for place in all.indices where all[place].volume.lineage == nil {
            let part = all[place]
            if part.item.mayPause {
                var changes = ChangedFiles(in: part.folder, since: begin, loop: parts.loop)
                try await changes.listDirectories()
                all[place].changes = changes
            }
            all[place].summary = try await save(part, from: part.folder, parent: part.item.parent, isChanging: true)
            all[place].method = part.item.mayPause ? .idle : request.commands.isEmpty ? .live : .command
        }
        do {
            all = try await settle(all)
            for place in all.indices {
                guard let lineage = all[place].volume.lineage else { continue }
                all[place].summary = try await save(
                    all[place], from: parts.pool.backupSnapshot(of: lineage), parent: all[place].item.parent)
            }
        } catch {
            await cleanUp(after: all)
            throw error
        }
        await cleanUp(after: all)
        return try all.map(result)
    }

    private func find(_ item: VolumeBackupRequest.Item) async throws -> Part {
        let (volume, folder) = try parts.source(named: item.name)
        guard NodeVolume.isFolder(item.name) else { return Part(item: item, volume: volume, folder: folder) }
        return Part(
            item: item, volume: volume, folder: try await parts.folders.folder(at: folder).readable(for: Self.purpose))
    }

    private func run(_ command: String, in container: String) async throws {
        let timeout = request.commandSeconds?[container].map { Duration.seconds($0) } ?? Limits.command
        let result = try await parts.containers.run(
            ["/bin/sh", "-c", command], in: container, timeout: timeout, outputLimit: Limits.commandOutput)
        guard result.exitCode != 0 else { return }
        let how =
            result.isTimedOut
            ? "took longer than its \(Label.backupTimeout) of \(timeout.components.seconds) s"
            : "exited with code \(result.exitCode)"
        let output = String(decoding: result.output, as: UTF8.self).words.joined(separator: " ")
        throw EngineError(.runtime, "\(Label.backupCommand) \(how)" + (output.isEmpty ? "" : ": \(output)"))
    }

    /// Takes the snapshots, and brings the backups of the plain volumes to the same moment.
    private func settle(_ all: [Part]) async throws -> [Part] {
        let snapshots = all.filter { $0.volume.lineage != nil }
        // Two snapshots are not from one moment. One is, and it is taken before the other volumes are found unchanged.
        var needsPause = snapshots.count(where: \.item.mayPause) > 1
        if !needsPause { try await takeSnapshots(of: snapshots) }
        for changes in all.compactMap(\.changes) where !needsPause { needsPause = try await changes.exist() }
        guard needsPause else { return all }
        do { return try await saveFromCopies(all) } catch let failure as CopyFailure {
            await deleteTrees(of: all)
            return try await saveDuringPause(all, because: failure.reason)
        }
    }

    /// Runs `body` while no container writes to the volumes, after taking the snapshots.
    private func paused<Value: Sendable>(_ all: [Part], _ body: @escaping @Sendable () async throws -> Value)
        async throws -> Value
    {
        try await parts.pause.during(volumes: all.filter(\.item.mayPause).map(\.volume.name)) {
            try await takeSnapshots(of: all)
            return try await body()
        }
    }

    /// - Throws: `CopyFailure` if `saveDuringPause` may still work.
    private func saveFromCopies(_ given: [Part]) async throws -> [Part] {
        var all = given
        var prepared: [(place: Int, tree: FrozenTree)] = []
        for (place, part) in all.enumerated() {
            guard let changes = part.changes else { continue }
            let (path, isFolder) = (try await treeFolder(of: part), NodeVolume.isFolder(part.item.name))
            try await HostFolder.delete(path, loop: parts.loop)
            let now = parts.loop.time.wall
            try await FileSystem(path: part.folder).sync()
            let tree = FrozenTree(of: part.folder, at: path + "/_data", after: changes.mark) {
                isFolder && !FolderContent.isData($0)
            }
            prepared.append((place, try await Self.change(tree) { try $0.prepare(syncedAt: now, isCancelled: $1) }))
        }
        let trees = try await paused(all) { [prepared] in
            var trees = prepared
            for index in trees.indices {
                trees[index].tree = try await Self.change(trees[index].tree) { try $0.complete(isCancelled: $1) }
            }
            return trees
        }
        for (place, tree) in trees {
            let firstPassID = all[place].summary?.snapshotID
            let summary = try await save(all[place], from: tree.path, parent: firstPassID, ["--ignore-inode"])
            // restic reads a placeholder that the first pass lacks, and would save zeros for it.
            guard summary.unmodifiedFiles == tree.placeholders else {
                throw CopyFailure(reason: "restic did not take the expected files from its first pass")
            }
            all[place].summary = summary
            all[place].firstPassID = firstPassID
            all[place].method = .paused
        }
        return all
    }

    private func saveDuringPause(_ all: [Part], because reason: String) async throws -> [Part] {
        let warning =
            "its tasks were paused during the upload, because the changed files could not be copied: \(reason)"
        do {
            return try await paused(all) {
                var all = all
                for (place, part) in all.enumerated() where part.changes != nil {
                    try await part.changes?.renew()
                    all[place].summary = try await save(part, from: part.folder, parent: part.summary?.snapshotID)
                    all[place].method = .paused
                    all[place].warning = warning
                }
                return all
            }
        } catch let error as EngineError { throw EngineError(error.code, "\(warning). \(error)") }
    }

    /// Changes a tree on a thread of its own, which ends early if the task is cancelled.
    private static func change(
        _ tree: FrozenTree,
        _ body: @escaping @Sendable (inout FrozenTree, @escaping @Sendable () -> Bool) throws -> Void
    ) async throws -> FrozenTree {
        let isCancelled = Atomic(false)
        do {
            return try await withTaskCancellationHandler {
                try await runOnThread(named: "backup-copy") {
                    var changed = tree
                    try body(&changed) { isCancelled.load(ordering: .relaxed) }
                    return changed
                }
            } onCancel: {
                isCancelled.store(true, ordering: .relaxed)
            }
        } catch let error where !(error is CancellationError) { throw CopyFailure(reason: "\(error)") }
    }

    /// The folder for the `FrozenTree` of a part. Reflinks need the file system of the data, but no container may see the tree.
    private func treeFolder(of part: Part) async throws -> String {
        if NodeVolume.isFolder(part.item.name), case let folder = try await parts.folders.folder(at: part.item.name),
            folder.kind == .directory
        {
            return folder.workFolder(Self.treePurpose)
        }
        return "\(parts.host.frozenDirectory)/\(VolumeParts.lineage(from: part.item.name))"
    }

    private func deleteTrees(of all: [Part]) async {
        for part in all where part.changes != nil {
            try? await HostFolder.delete(try await treeFolder(of: part), loop: parts.loop)
        }
    }

    private func save(
        _ part: Part, from folder: String, parent: String?, _ options: [String] = [], isChanging: Bool = false
    ) async throws -> Restic.Summary {
        var leftOut = NodeVolume.isFolder(part.item.name) ? HostFolder.leftOut.map { "--exclude=_data/\($0)" } : []
        leftOut.append("--exclude=\(FolderContent.asidePrefix)*")
        // restic's own choice of a parent could be the first pass of a backup that has failed.
        return try await restic.save(
            folder, tags: part.item.tags, options: [parent.map { "--parent=\($0)" } ?? "--force"] + leftOut + options,
            isChanging: isChanging, meter: meter)
    }

    private func takeSnapshots(of all: [Part]) async throws {
        for lineage in all.compactMap(\.volume.lineage) {
            try await parts.pool.change(lineage) { try await $0.takeBackupSnapshot() }
        }
    }

    /// Deletes the snapshots and the work folders.
    private func cleanUp(after all: [Part]) async {
        // Unstructured, because a cancelled backup must delete them too.
        await Task {
            await deleteTrees(of: all)
            for lineage in all.compactMap(\.volume.lineage) {
                try? await parts.pool.change(lineage) { try await $0.deleteBackupSnapshot() }
            }
            for name in all.map(\.item.name) where NodeVolume.isFolder(name) {
                try? await parts.folders.folder(at: name).cleanUp(after: Self.purpose)
            }
        }.value
    }

    private func result(of part: Part) throws -> SavedVolume {
        // restic does not notice that a folder was emptied before it got there.
        guard let summary = part.summary, case let now = try parts.source(named: part.item.name).volume,
            now.createdAt == part.volume.createdAt, now.arrivedBy == part.volume.arrivedBy
        else {
            throw EngineError(.conflict, "the volume \(part.item.name) was replaced during the backup")
        }
        let labels = part.volume.labels
        var saved = SavedVolume(
            snapshotID: summary.snapshotID, size: summary.size,
            labels: VolumeLabel.reported(labels, with: labels.filter { VolumeLabel.isReserved($0.key) }),
            method: part.method)
        saved.firstPassID = part.firstPassID
        saved.warning = part.warning
        return saved
    }
}
