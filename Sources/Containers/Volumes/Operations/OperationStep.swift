import Engine
import Model
import Platform
import Synchronization

/// Does a node's part in one phase of a `VolumeOperation`.
struct OperationStep: Sendable {
    /// What the target of a move knows of the folders that it has filled. After a restart it compares all files again.
    final class Memory: Sendable {
        let syncedAt = Mutex<[String: Timestamp]>([:])
        /// See `VolumeOperation.Step.warnings`.
        let warnings = Mutex<[String]?>(nil)
        /// See `VolumeOperation.Step.keptFolders`.
        let keptFolders = Mutex<[String]?>(nil)
    }

    private enum Limits {
        /// A move copies again while the tasks run, until a pass is this short, or it has made so many.
        static let shortPass: Duration = .seconds(1)
        static let passes = 3
    }

    let operation: VolumeOperation
    let nodeID: String
    let parts: VolumeParts
    /// Nil if the source is not known, or not needed.
    let receiver: VolumeReceiver?
    let memory: Memory
    let fetchImage: @Sendable (String) async throws -> Void
    /// Nil unless this node is restoring a backup.
    var backups: BackupRepository?
    var meter: Restic.Meter = { _ in }

    private var recovery: RecoveryStep { RecoveryStep(operation: operation, parts: parts) }
    private var conversion: ConversionStep { ConversionStep(operation: operation, parts: parts) }
    private var volumes: ContainerVolumes { parts.volumes }
    private var incoming: String { "\(volumes.incomingDirectory)/\(operation.id)" }

    private func step(for folder: NodeVolume) -> FolderStep {
        FolderStep(volume: folder, operation: operation, folders: parts.folders)
    }

    func run() async throws {
        switch (operation.phase, operation.kind) {
        case (.copying, .recovery(let snapshots)):
            guard let backups else { throw EngineError(.conflict, "the target of the backups is not known") }
            var restic = parts.restic(backups)
            restic.usesCache = operation.volumes.first?.drillID == nil
            try await recovery.fetch(snapshots, with: restic, meter: meter)
        case (.finishing, .recovery(let snapshots)):
            let warnings = try await recovery.install(snapshots)
            memory.warnings.withLock { $0 = warnings.isEmpty ? nil : warnings }
            let kept = try await recovery.keptFolders(snapshots)
            memory.keptFolders.withLock { $0 = kept.isEmpty ? nil : kept }
        case (.finishing, .conversion(let options)): try await conversion.run(options)
        case (.copying, .undo(let restores)): try await UndoStep(restores, operation, parts).prepare()
        case (.finishing, .undo(let restores)): try await UndoStep(restores, operation, parts).exchange()
        case (.copying, _): try await copyWhileTasksRun()
        case (.finishing, .restore(let snapshotID)): try await restore(snapshotID)
        case (.finishing, _): try await takeOver()
        case (.done, .conversion), (.failed, .conversion): try await conversion.cleanUp()
        case (.done, _), (.failed, _): try await cleanUp()
        case (.waiting, _), (.stopping, _): break
        }
    }

    // MARK: The target

    private func copyWhileTasksRun() async throws {
        for volume in operation.volumes { try refuseOther(named: volume.name) }
        let needed = operation.neededPaths ?? []
        if let path = try await runOnThread(named: "volume", { needed.first { !Files.exists($0) } }) {
            throw EngineError(
                .invalid,
                "it lacks \(path), which the tasks mount. Copy it there. A file of a project can also get :ro, and be sent with 'stack deploy --files send'"
            )
        }
        for image in operation.images { try await fetchImage(image) }
        for _ in 0..<Limits.passes {
            let begin = parts.loop.time.monotonic
            for volume in operation.volumes { _ = try await copy(volume, isFinal: false) }
            if parts.loop.time.monotonic - begin < Limits.shortPass { break }
        }
    }

    private func refuseOther(named name: String) throws(EngineError) {
        if volumes.store.volume(name) != nil { throw EngineError(.invalid, "it has a volume \(name) already") }
    }

    private func takeOver() async throws {
        for source in operation.volumes where source.isFolder {
            if !step(for: source).hasArrived { _ = try await copy(source, isFinal: true) }
            try await step(for: source).install()
        }
        for source in operation.volumes
        where !source.isFolder && volumes.store.volume(source.name)?.arrivedBy != operation.id {
            try refuseOther(named: source.name)
            try await parts.discardData(of: source.lineage, preparedBy: operation.id)
            let labels = operation.course.origin == .source ? try await copy(source, isFinal: true) : nil
            var volume = Volume(arriving(source), labels: labels ?? [:], at: parts.loop.time.wall)
            volume.arrivedBy = operation.id
            if let lineage = source.lineage { volume.labels = try await makeWritable(lineage) }
            if let lineage = volume.lineage {
                try await parts.pool.change(lineage, describedAs: NodeVolume(volume)) { _ in }
                if volume.settings.failsOver { try await parts.leases.begin(lineage) }
            }
            try await volumes.install(volume, from: volume.lineage == nil ? "\(incoming)/\(source.name)" : nil)
        }
    }

    /// The description that a volume has on the target.
    private func arriving(_ source: NodeVolume) -> NodeVolume {
        guard case .move(let wanted) = operation.kind, let options = wanted[source.name] else { return source }
        var converted = source
        (converted.lineage, converted.options) = (VolumeParts.lineage(from: "\(operation.id) \(source.name)"), options)
        return converted
    }

    /// Makes the standby copy the volume's data, and returns the volume's labels.
    private func makeWritable(_ lineage: String) async throws -> [String: String] {
        try await parts.rescueData(of: lineage)
        return try await parts.pool.change(lineage) { volume in
            guard let current = volume.index.current else { throw EngineError(.notFound, "its copy is not complete") }
            try await volume.createData(from: volume.path(of: current.snapshotID))
            volume.index.preparedBy = operation.id
            // The source may go on as a standby.
            volume.index.bases = [operation.sourceID: [current.snapshotID]]
            return volume.index.volume.labels ?? [:]
        }
    }

    /// - Returns: the labels of a plain volume.
    private func copy(_ source: NodeVolume, isFinal: Bool) async throws -> [String: String]? {
        guard var receiver else { throw EngineError(.conflict, "the address of the source node is not known") }
        let request = TransferRequest(
            name: source.name, lineage: source.lineage, operationID: operation.id, isFinal: isFinal)
        if let lineage = source.lineage {
            try await parts.rescueData(of: lineage)
            try await receiver.copySnapshots(request, of: source)
            return nil
        }
        let (volume, pool) = (arriving(source), parts.pool)
        var folder = "\(incoming)/\(source.name)/_data"
        if let lineage = volume.lineage {
            folder = pool.data(of: lineage)
            try await pool.change(lineage, describedAs: volume) {
                if !Files.exists($0.data) { try await $0.createData() }
            }
        } else if source.isFolder {
            folder = try await step(for: source).incoming()
            receiver.rsync.leftOut = HostFolder.leftOut
        } else {
            try Volume.check(name: source.name)
            try Files.createDirectories(incoming, mode: 0o700)
            try Files.createDirectories(folder, mode: 0o711)
        }
        let offer = try await receiver.copyFolder(
            request, into: folder, syncedAt: memory.syncedAt.withLock { $0[source.name] }
        ) {
            if source.isFolder, let limit = operation.folderLimit, $0 > limit {
                throw EngineError(.invalid, "\(source.name) is very large. Move it with 'clusterctl volume move'")
            } else if volume.lineage == nil {
                try FileSystem(path: folder).requireRoom(for: $0)
            } else {
                try await pool.grow(adding: $0)
            }
        }
        memory.syncedAt.withLock { $0[source.name] = offer.syncedAt }
        return offer.labels
    }

    private func restore(_ snapshotID: String) async throws {
        for volume in operation.volumes {
            guard let lineage = volume.lineage else { continue }
            try await volumes.hold(volume.name, by: operation.id)
            // Written before the data is replaced, and not pruned here: the snapshot to restore may be the oldest of its kind.
            try await parts.pool.change(lineage) {
                _ = try $0.index.snapshot(called: snapshotID)
                try await $0.takeSnapshot(.restore)
            }
            try await parts.pool.change(lineage) {
                try await $0.replaceData(by: $0.path(of: snapshotID))
                $0.index.prune()
            }
            // The tasks may start before this node hears that the operation is done.
            try await volumes.release(volume.name, from: operation.id)
        }
    }

    // MARK: Both nodes

    /// The mark of data that an undo can bring back: a restore on another node has replaced it, or its undo has failed.
    private func undoMark(of volume: NodeVolume) -> String? {
        switch (operation.phase, operation.kind) {
        case (.done, .recovery): UndoStep.mark(of: volume.name, before: operation.id)
        case (.failed, .undo(let restores)):
            restores[volume.name].map { UndoStep.mark(of: volume.name, before: $0.operationID) }
        default: nil
        }
    }

    /// The node that does not have the data now sets its volumes aside.
    private func cleanUp() async throws {
        let (isDone, isTarget) = (operation.phase == .done, operation.targetID == nodeID)
        for source in operation.volumes where source.isFolder { try await step(for: source).cleanUp(on: nodeID) }
        for source in operation.volumes where !source.isFolder {
            let own = volumes.store.volume(source.name)
            if isDone && !isTarget, own != nil, own?.lineage == source.lineage {
                try await volumes.hold(source.name, by: operation.id)
                let reason = operation.course.formerData
                try await parts.setAside(
                    source.name, as: reason, keepsCopy: reason == .moved, mark: undoMark(of: source))
            } else if !isDone, own?.arrivedBy == operation.id {
                try await parts.setAside(
                    source.name, as: .moved, keepsCopy: source.lineage != nil, mark: undoMark(of: source))
            } else if !isDone && isTarget, source.lineage == nil, let converted = arriving(source).lineage {
                try await parts.pool.delete(converted)
            } else if !isDone {
                try await parts.discardData(of: source.lineage, preparedBy: operation.id)
            }
            try await volumes.release(source.name, from: operation.id)
        }
        if operation.course.origin == .backup { try await recovery.cleanUp() }
        try await runOnThread(named: "volume") { [incoming] in try Files.remove(incoming) }
    }
}
