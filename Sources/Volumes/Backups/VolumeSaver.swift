import Engine
import Model
import Platform

/// Backs up volumes of this node as of one moment.
///
/// A volume of the driver `martlet` is read from a snapshot. A plain one is read while its tasks run. If it has changed meanwhile, the
/// changed files are read again while they are paused.
struct VolumeSaver: Sendable {
    private struct Part: Sendable {
        let item: VolumeBackupRequest.Item
        let volume: Volume
        let folder: String
        var summary: Restic.Summary?
        var method = VolumeBackup.Method.snapshot
    }

    private enum Limits {
        static let command: Duration = .seconds(6 * 3_600)
        static let commandOutput = 300
    }

    /// Names the work folder of a single file.
    private static let purpose = "backup"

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
            all[place].summary = try await save(part, from: part.folder, parent: part.item.parent, isChanging: true)
            all[place].method = part.item.mayPause ? .idle : request.commands.isEmpty ? .live : .command
        }
        do {
            all = try await settle(all, readSince: begin)
            for place in all.indices {
                guard let lineage = all[place].volume.lineage else { continue }
                all[place].summary = try await save(
                    all[place], from: parts.pool.backupSnapshot(of: lineage), parent: all[place].item.parent)
            }
        } catch {
            await deleteSnapshots(of: all)
            throw error
        }
        await deleteSnapshots(of: all)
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
            ? "took longer than its \(BackupLabel.timeout) of \(timeout.components.seconds) s"
            : "exited with code \(result.exitCode)"
        let output = String(decoding: result.output, as: UTF8.self).words.joined(separator: " ")
        throw EngineError(.runtime, "\(BackupLabel.command) \(how)" + (output.isEmpty ? "" : ": \(output)"))
    }

    /// Takes the snapshots, and brings the backups of the plain volumes to the same moment.
    private func settle(_ all: [Part], readSince begin: Timestamp) async throws -> [Part] {
        let snapshots = all.filter { $0.volume.lineage != nil }
        // Two snapshots are not from one moment. One is, and it is taken before the other volumes are found unchanged.
        var needsPause = snapshots.count(where: \.item.mayPause) > 1
        if !needsPause { try await takeSnapshots(of: snapshots) }
        for part in all where part.method == .idle && !needsPause {
            needsPause = try await ChangedFiles(in: part.folder, since: begin, loop: parts.loop).exist()
        }
        guard needsPause else { return all }
        return try await parts.pause.during(volumes: all.filter(\.item.mayPause).map(\.volume.name)) {
            try await takeSnapshots(of: snapshots)
            var all = all
            for (place, part) in all.enumerated() where part.method == .idle {
                try await ChangedFiles(in: part.folder, since: begin, loop: parts.loop).mark()
                all[place].summary = try await save(part, from: part.folder, parent: part.summary?.snapshotID)
                all[place].method = .paused
            }
            return all
        }
    }

    private func save(_ part: Part, from folder: String, parent: String?, isChanging: Bool = false) async throws
        -> Restic.Summary
    {
        // restic's own choice of a parent could be the first pass of a backup that has failed.
        let leftOut = NodeVolume.isFolder(part.item.name) ? HostFolder.leftOut.map { "--exclude=_data/\($0)" } : []
        return try await restic.save(
            folder, tags: part.item.tags, options: [parent.map { "--parent=\($0)" } ?? "--force"] + leftOut,
            isChanging: isChanging, meter: meter)
    }

    private func takeSnapshots(of all: [Part]) async throws {
        for lineage in all.compactMap(\.volume.lineage) {
            try await parts.pool.change(lineage) { try await $0.takeBackupSnapshot() }
        }
    }

    private func deleteSnapshots(of all: [Part]) async {
        // Unstructured, because a cancelled backup must delete them too.
        await Task {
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
        return SavedVolume(
            snapshotID: summary.snapshotID, size: summary.size,
            labels: VolumeLabel.reported(labels, with: labels.filter { VolumeLabel.isReserved($0.key) }),
            method: part.method)
    }
}

/// The files of a folder that have changed since its file system was synced.
struct ChangedFiles {
    /// File systems take times from a clock that is some milliseconds behind, and some keep only seconds.
    private static let slackSeconds: Int64 = 2

    private let search: [String]
    private let loop: EventLoop

    init(in folder: String, since sync: Timestamp, loop: EventLoop) {
        search = [folder, "-newerct", "@\(sync.seconds - Self.slackSeconds)"]
        self.loop = loop
    }

    /// True also if the search has failed, as it does when files are deleted meanwhile.
    func exist() async throws -> Bool {
        let found = try? await Program.find.run(search + ["-print", "-quit"], loop: loop)
        try Task.checkCancellation()
        return found != ""
    }

    /// Has restic read them again, and notice their next change. A write to a mapped page that is dirty already changes no time of
    /// its file. So this renews the time of the inode by an empty `chmod`, and writes the pages out.
    func mark() async throws {
        try await Program.find.run(
            search + ["-type", "f", "-exec", "chmod", "u+", "--", "{}", "+", "-exec", "sync", "--", "{}", "+"],
            loop: loop)
    }
}
