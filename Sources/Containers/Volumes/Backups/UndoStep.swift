import Engine
import Model
import Platform

/// A node's part in undoing a restore: the data that the restore has replaced and the current data change places. Nothing is copied or
/// deleted, and each step can be repeated after a crash.
///
/// After a restore on another node, this node has only the replaced data, which gets its name back.
struct UndoStep: Sendable {
    private let restores: [(name: String, restore: ClusterVolume.Restore)]
    private let operation: VolumeOperation
    private let parts: VolumeParts

    init(_ restores: [String: ClusterVolume.Restore], _ operation: VolumeOperation, _ parts: VolumeParts) {
        self.restores = restores.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
        self.operation = operation
        self.parts = parts
    }

    /// The name of the snapshot that a restore takes of a volume of the driver `martlet`.
    static func snapshotName(before operationID: String) -> String { "before-restore-\(operationID.prefix(12))" }

    /// The `arrivedBy` of the volume in which a restore keeps the previous data of a plain volume.
    static func mark(of name: String, before operationID: String) -> String { "\(operationID) \(name)" }

    private var volumes: ContainerVolumes { parts.volumes }
    private var isInPlace: Bool { operation.sourceID == operation.targetID }

    /// Checks that all previous data exists, while the tasks still run.
    func prepare() async throws {
        for (name, restore) in restores {
            if NodeVolume.isFolder(name) {
                guard try await step(for: name)?.prepareUndo(of: restore) == true else { throw gone(name) }
            } else if !isInPlace {
                _ = try aside(of: name, before: restore)
            } else if let lineage = volumes.store.volume(name)?.lineage {
                _ = try await snapshotID(of: name, lineage, before: restore)
            } else {
                try await noteInode(of: name, before: restore)
            }
        }
    }

    /// No container uses the volumes.
    func exchange() async throws {
        for (name, restore) in restores {
            if NodeVolume.isFolder(name), let step = step(for: name) {
                // A user may have removed the previous data while the tasks stopped.
                if !step.hasArrived, try await !step.prepareUndo(of: restore) { throw gone(name) }
                try await step.install()
                continue
            }
            guard isInPlace else {
                try await reinstate(name, before: restore)
                continue
            }
            try await volumes.hold(name, by: operation.id)
            if let lineage = volumes.store.volume(name)?.lineage {
                let id = try await snapshotID(of: name, lineage, before: restore)
                try await parts.pool.change(lineage) { _ = try await $0.takeSnapshot(.restore) }
                try await parts.pool.change(lineage) { try await $0.replaceData(by: $0.path(of: id)) }
            } else {
                try await exchangeDirectories(of: name, before: restore)
            }
            // The tasks may start before this node learns that the operation is done.
            try await volumes.release(name, from: operation.id)
        }
        // A directory inside another one has come back with that.
        for inner in operation.volumes where !isInPlace && !restores.contains(where: { $0.name == inner.name }) {
            _ = try await step(for: inner.name)?.installBackup(isFetched: false)
        }
    }

    /// A volume of the driver `martlet` is created from a snapshot of the one that is set aside, which stays.
    private func reinstate(_ name: String, before restore: ClusterVolume.Restore) async throws {
        guard volumes.store.volume(name)?.arrivedBy != operation.id,
            var wanted = operation.volumes.first(where: { $0.name == name })
        else { return }
        let previous = try aside(of: name, before: restore)
        guard volumes.store.volume(name) == nil, (wanted.lineage == nil) == (previous.volume.lineage == nil) else {
            throw EngineError(
                .invalid, "it has another volume \(name), or the volume has changed its driver since the restore")
        }
        wanted.labels = previous.volume.previousLabels
        guard wanted.lineage == nil else {
            return try await RecoveryStep(operation: operation, parts: parts).create(wanted, from: previous.directory)
        }
        var volume = Volume(wanted, labels: wanted.labels ?? [:], at: previous.volume.createdAt)
        volume.arrivedBy = operation.id
        try await volumes.reinstate(previous.volume.name, as: volume)
    }

    private func step(for name: String) -> FolderStep? {
        operation.volumes.first { $0.name == name }.map {
            FolderStep(volume: $0, operation: operation, folders: parts.folders)
        }
    }

    private func snapshotID(of name: String, _ lineage: String, before restore: ClusterVolume.Restore) async throws
        -> String
    {
        let (wanted, index) = (Self.snapshotName(before: restore.operationID), try await parts.pool.indexes()[lineage])
        guard let snapshot = index?.snapshots.first(where: { $0.name == wanted }) else { throw gone(name) }
        return snapshot.id
    }

    // MARK: Plain volumes

    /// The volume that a restore has set aside, its directory, and the inode of the previous data once `noteInode` has added it.
    private func aside(of name: String, before restore: ClusterVolume.Restore) throws(EngineError) -> (
        volume: Volume, directory: String, inode: [UInt8]?
    ) {
        let mark = Self.mark(of: name, before: restore.operationID)
        let found = volumes.store.all.first {
            $0.arrivedBy == mark || $0.arrivedBy?.hasPrefix(bytes: mark + " ") == true
        }
        guard let found, let directory = volumes.store.folder(of: found) else { throw gone(name) }
        return (found, directory, found.arrivedBy?.after(bytes: mark + " ").map { Array($0.utf8) })
    }

    /// An exchange is its own inverse. The inode tells a later attempt whether it has happened.
    private func noteInode(of name: String, before restore: ClusterVolume.Restore) async throws {
        let previous = try aside(of: name, before: restore)
        try await volumes.hold(previous.volume.name, by: operation.id)
        guard previous.inode == nil else { return }
        let inode = String(decoding: try RecoveryStep.inode(of: previous.directory), as: UTF8.self)
        var volume = previous.volume
        volume.arrivedBy = "\(Self.mark(of: name, before: restore.operationID)) \(inode)"
        try await volumes.describe(volume)
    }

    private func exchangeDirectories(of name: String, before restore: ClusterVolume.Restore) async throws {
        let previous = try aside(of: name, before: restore)
        guard let current = volumes.store.volume(name).flatMap(volumes.store.folder) else { throw gone(name) }
        if try RecoveryStep.inode(of: current) != previous.inode {
            try FileSystem.exchange(previous.directory, current)
        }
        try await FileSystem(path: current).sync()
        try await volumes.release(previous.volume.name, from: operation.id)
    }

    private func gone(_ name: String) -> EngineError {
        EngineError(
            .notFound,
            "the data that \(name) had before the restore was removed, or there was none. "
                + "'clusterctl backup undo VOLUME' undoes the restore of another volume")
    }
}
