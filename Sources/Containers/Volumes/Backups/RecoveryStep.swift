import CLinux
import Engine
import Glibc
import Model
import Platform

/// The target's part in an operation that restores volumes from their backups. Each step can be repeated after a crash.
struct RecoveryStep: Sendable {
    /// The backup of a volume cannot be read.
    struct Damage: Error, CustomStringConvertible {
        let volume: String
        let description: String
    }

    let operation: VolumeOperation
    let parts: VolumeParts

    private var volumes: ContainerVolumes { parts.volumes }

    /// The folder for the restored data of a plain volume.
    private func incoming(_ volume: NodeVolume) -> String {
        "\(volumes.incomingDirectory)/\(operation.id)/\(volume.name)"
    }

    /// The lineage for the restored data of a volume of the driver `martlet`.
    private func staging(_ volume: NodeVolume) -> String { VolumeParts.lineage(from: "\(operation.id) \(volume.name)") }

    /// The directory with the restored files of a volume.
    private func fetched(_ volume: NodeVolume) -> String {
        volume.lineage == nil ? incoming(volume) + "/_data" : parts.pool.data(of: staging(volume))
    }

    private func subpathRestore(of volume: NodeVolume, in directory: String) -> SubpathRestore? {
        operation.subpaths?[volume.name].map { SubpathRestore(subpaths: $0, directory: directory, loop: parts.loop) }
    }

    private func step(for folder: NodeVolume) -> FolderStep {
        FolderStep(volume: folder, operation: operation, folders: parts.folders)
    }

    /// Restores the files beside the volumes, while their tasks run. Without any snapshot, it prepares empty directories.
    func fetch(_ snapshots: [String: String], with restic: Restic, meter: @escaping Restic.Meter) async throws {
        var before: Int64 = 0
        for volume in operation.volumes {
            let snapshotID = snapshots[volume.name]
            guard snapshotID != nil || snapshots.isEmpty else { continue }
            if volume.isFolder, try await step(for: volume).keepsSurvivor() { continue }
            let folder = try await emptyFolder(for: volume)
            do {
                if let snapshotID {
                    try await restic.restore(snapshotID, into: folder) { [before] in meter(before + $0) }
                } else {
                    try Self.copyOwnerAndMode(of: try parts.source(named: volume.name).1, to: folder)
                }
            } catch let error where error.isDamagedBackup {
                throw Damage(volume: volume.name, description: "\(error)")
            }
            try await subpathRestore(of: volume, in: folder)?.select()
            if volume.lineage == nil, !volume.isFolder {
                try Files.write(incoming(volume) + ".inode", try Self.inode(of: folder))
            }
            try await FileSystem(path: folder).sync()
            before += volume.size ?? 0
        }
    }

    private func emptyFolder(for volume: NodeVolume) async throws -> String {
        if volume.isFolder {
            let folder = try await step(for: volume).incoming(startsEmpty: true)
            try FileSystem(path: folder).requireRoom(for: volume.size ?? 0)
            return folder
        }
        try Volume.check(name: volume.name)
        guard volume.lineage != nil else {
            let folder = fetched(volume)
            try await runOnThread(named: "volume") { try Files.remove(folder) }
            try Files.createDirectories(Files.parent(of: incoming(volume)), mode: 0o700)
            try Files.createDirectories(folder, mode: 0o711)
            try FileSystem(path: folder).requireRoom(for: volume.size ?? 0)
            return folder
        }
        var staged = volume
        (staged.lineage, staged.options) = (staging(volume), ["size": "1M"])
        try await parts.pool.delete(staging(volume))
        try await parts.pool.change(staging(volume), describedAs: staged) { try await $0.createData() }
        try await parts.pool.grow(adding: volume.size ?? 0)
        return fetched(volume)
    }

    /// Makes the restored files the data of the volumes. No container uses these.
    ///
    /// - Returns: a message for each folder that had content.
    func install(_ snapshots: [String: String]) async throws -> [String] {
        // These copies can fail, so they come before any data is replaced.
        for wanted in operation.volumes where !wanted.isFolder {
            guard let restore = subpathRestore(of: wanted, in: fetched(wanted)), restore.needsMerge else { continue }
            try await volumes.hold(wanted.name, by: operation.id)
            guard let current = volumes.store.volume(wanted.name).flatMap(volumes.store.folder) else {
                throw EngineError(.notFound, "the node no longer has the volume \(wanted.name)")
            }
            try await restore.merge(with: current)
        }
        var warnings: [String?] = []
        // Sorted by name, so that a folder comes before those inside it.
        for wanted in operation.volumes where wanted.isFolder {
            let isFetched = snapshots[wanted.name] != nil || snapshots.isEmpty
            warnings.append(try await step(for: wanted).installBackup(isFetched: isFetched))
        }
        try await installVolumes()
        return warnings.compactMap(\.self)
    }

    /// The folders that have survived and stay as they are, with those inside them that have no newer backup.
    func keptFolders(_ snapshots: [String: String]) async throws -> [String] {
        var kept: [String] = []
        for folder in operation.volumes where folder.isFolder {
            let isInside = snapshots[folder.name] == nil && kept.contains { Files.isWithin(folder.name, $0) }
            if try await step(for: folder).isKept || isInside { kept.append(folder.name) }
        }
        return kept
    }

    private func installVolumes() async throws {
        for wanted in operation.volumes where !wanted.isFolder {
            guard let own = volumes.store.volume(wanted.name) else {
                try await create(wanted, from: fetched(wanted))
                continue
            }
            if own.arrivedBy == operation.id { continue }
            guard operation.sourceID == operation.targetID, own.lineage == wanted.lineage,
                let folder = volumes.store.folder(of: own)
            else { throw EngineError(.invalid, "it has another volume \(wanted.name)") }
            try await volumes.hold(own.name, by: operation.id)
            if let lineage = own.lineage {
                try await replaceSubvolume(of: own, lineage, by: fetched(wanted))
            } else {
                try await replace(folder, of: own, by: incoming(wanted))
            }
            // A database must not take these for the files that it has left. With the bare ID, a failure would remove the volume.
            var restored = volumes.store.volume(own.name) ?? own
            restored.arrivedBy = "\(operation.id) in place"
            try await volumes.describe(restored)
            // The tasks may start before this node hears that the operation is done.
            try await volumes.release(own.name, from: operation.id)
        }
    }

    /// - Parameter data: for the driver `martlet`, the subvolume with its files.
    func create(_ wanted: NodeVolume, from data: String) async throws {
        var volume = Volume(wanted, labels: wanted.labels ?? [:], at: parts.loop.time.wall)
        volume.arrivedBy = operation.id
        guard let lineage = wanted.lineage else { return try await volumes.install(volume, from: incoming(wanted)) }
        try await parts.discardData(of: lineage, preparedBy: operation.id)
        try await parts.rescueData(of: lineage)
        try await parts.pool.change(lineage, describedAs: NodeVolume(volume)) {
            try await $0.createData(from: data)
            $0.index.preparedBy = operation.id
        }
        if volume.settings.failsOver { try await parts.leases.begin(lineage) }
        try await volumes.install(volume, from: nil)
    }

    /// The former data stays as a snapshot.
    private func replaceSubvolume(of own: Volume, _ lineage: String, by staged: String) async throws {
        try await parts.pool.change(lineage, describedAs: NodeVolume(own)) {
            guard Files.exists($0.data) else { return try await $0.createData() }
            // After a crash, the data may be the restored one already.
            let name = UndoStep.snapshotName(before: operation.id)
            if !$0.index.snapshots.contains(where: { $0.name == name }) {
                try await $0.takeSnapshot(.restore, named: name)
            }
        }
        try await parts.pool.change(lineage) { try await $0.replaceData(by: staged) }
    }

    /// The restored files become a volume that is set aside, and the two volumes then exchange their data. So both states belong to a
    /// volume at any moment, and the name never disappears from the node's reports.
    private func replace(_ folder: String, of own: Volume, by staged: String) async throws {
        guard try Self.inode(of: folder) != Files.read(staged + ".inode") else { return }
        let mark = UndoStep.mark(of: own.name, before: operation.id)
        if !volumes.store.all.contains(where: { $0.arrivedBy == mark }) {
            var aside = volumes.store.aside(own, as: .replaced, at: parts.loop.time.wall)
            aside.arrivedBy = mark
            try await volumes.install(aside, from: staged)
        }
        guard let other = volumes.store.all.first(where: { $0.arrivedBy == mark }).flatMap(volumes.store.folder) else {
            throw EngineError(.notFound, "the restored files of \(own.name) were removed")
        }
        try FileSystem.exchange(other, folder)
        try await FileSystem(path: folder).sync()
    }

    /// Deletes the restored files that are left in the pool.
    func cleanUp() async throws {
        for volume in operation.volumes where volume.lineage != nil { try await parts.pool.delete(staging(volume)) }
    }

    /// A server that does not run as root must be able to write to its emptied directory.
    private static func copyOwnerAndMode(of source: String, to target: String) throws(SystemError) {
        var status = stat()
        try checked(stat(source, &status), "stat", source)
        try checked(chown(target, status.st_uid, status.st_gid), "chown", target)
        try checked(chmod(target, status.st_mode & 0o7777), "chmod", target)
    }

    static func inode(of path: String) throws(SystemError) -> [UInt8] {
        var status = stat()
        try checked(stat(path, &status), "stat", path)
        return Array("\(status.st_ino)".utf8)
    }
}
