import DataPlanning
import Model
import Planning
import Platform
import Store

/// The parts of a node's report that concern `VolumeCopies` and operations. Each returns false if more is to be written than fits.
extension VolumeInventory {
    /// Before the records change: only they tell a volume that a command has removed from one that was lost.
    func noteCopies(in transaction: inout Transaction) throws -> Bool {
        let (snapshot, now) = (transaction.snapshot, transaction.now)
        var changed = Dictionary(
            uniqueKeysWithValues: snapshot.indexed(VolumeCopies.self, by: VolumeIndex.node, nodeID).map { ($0.id, $0) })
        let known = { (volume: NodeVolume, id: String) in
            snapshot.get(VolumeCopies.self, id) ?? VolumeCopies(id: id, volume.withoutUse, at: now)
        }
        let own = Set(report.volumes.compactMap(\.lineage))
        let kept = Set(report.standbys?.compactMap(\.volume.lineage) ?? [])
        for var copies in changed.values {
            let record = snapshot.volume(copies.volume.name, on: nodeID)
            if copies.primaryID == nodeID, !own.contains(copies.id), !isFirst,
                report.volumes.count < VolumeReport.limit,
                record?.state == .present, record?.volume.lineage == copies.id
            {
                (copies.primaryID, copies.isRemoved) = (nil, true)
            }
            if report.standbys != nil, !kept.contains(copies.id), let state = copies[standby: nodeID] {
                // Only a primary can send the copy again.
                copies[standby: nodeID] = state == .dropping || copies.primaryID == nil ? nil : .pending
            }
            changed[copies.id] = copies
        }
        for volume in report.volumes.prefix(VolumeReport.limit) {
            guard let id = volume.lineage else { continue }
            var copies = changed[id] ?? known(volume, id)
            if isHeir(of: copies, snapshot) { (copies.primaryID, copies[standby: nodeID]) = (nodeID, nil) }
            if copies.primaryID == nodeID { (copies.volume, copies.engineID) = (volume.withoutUse, report.engineID) }
            changed[id] = copies
        }
        for standby in (report.standbys ?? []).prefix(VolumeReport.limit) {
            guard let id = standby.volume.lineage, !isStaged(standby, as: id, snapshot) else { continue }
            var copies = changed[id] ?? known(standby.volume, id)
            // Snapshots without their volume, on the primary itself, are a copy like any other.
            if copies[standby: nodeID] != .dropping {
                copies[standby: nodeID] = standby.isComplete ? .complete : .pending
            }
            changed[id] = copies
        }
        for copies in changed.values.sorted(by: { $0.id < $1.id }) {
            guard transaction.count < Limits.writes else { return false }
            try transaction.put(copies)
        }
        return true
    }

    /// A restore or a conversion stages its data under a new lineage. While that is empty, it looks like an incomplete copy.
    private func isStaged(_ standby: VolumeReport.Standby, as lineage: String, _ snapshot: Snapshot) -> Bool {
        !standby.isComplete && !snapshot.has(VolumeCopies.self, lineage)
            && snapshot.hasOpenOperation(for: standby.volume.name, on: nodeID)
    }

    /// Whether this node, which has the volume, becomes its primary. An outdated volume must not overwrite newer copies.
    private func isHeir(of copies: VolumeCopies, _ snapshot: Snapshot) -> Bool {
        // The target of a promotion has the volume before it is the primary.
        guard !copies.isRemoved,
            !snapshot.operations.contains(where: { $0.concerns(lineage: copies.id) && snapshot.awaits(nodeID, in: $0) })
        else { return false }
        guard let primaryID = copies.primaryID else { return true }
        if let record = snapshot.volume(copies.volume.name, on: primaryID) { return isOfThisFolder(record, snapshot) }
        return !copies.standbys.contains { $0.state == .complete }
            || snapshot.read(Node.self, primaryID, \.status.hasLeft) != false && copies.engineID == report.engineID
    }

    /// After the records, because a step may say that a volume has arrived.
    func noteSteps(in transaction: inout Transaction) throws -> Bool {
        for (id, step) in (report.steps ?? [:]).sorted(by: { $0.key < $1.key }) {
            guard var operation = transaction.get(VolumeOperation.self, id), operation.phase == step.phase,
                nodeID == operation.sourceID || nodeID == operation.targetID
            else { continue }
            guard transaction.count < Limits.writes else { return false }
            let error = step.error.map { String($0.prefix(Limits.errorCharacters)) }
            if nodeID == operation.targetID, operation.steps[nodeID]?.phase != step.phase,
                case .recovery(let backups) = operation.kind
            {
                guard try noteRestore(of: backups, step, in: operation, &transaction) else { return false }
            }
            // The cleaning up after a failure is a later step, which must not hide the damage.
            let damaged = error == nil ? nil : step.damagedVolume.map { String($0.prefix(Limits.errorCharacters)) }
            operation.damagedVolume = operation.damagedVolume ?? damaged
            operation.steps[nodeID] = .init(step.phase, error: error)
            try transaction.put(operation)
        }
        return true
    }

    /// Records what a step of a recovery has found out about its backups and about folders.
    private func noteRestore(
        of backups: [String: String], _ step: VolumeOperation.Step, in operation: VolumeOperation,
        _ transaction: inout Transaction
    ) throws -> Bool {
        if let error = step.error, let id = step.damagedVolume.flatMap({ backups[$0] }) {
            try transaction.noteReading(of: VolumeBackup.self, id, damage: error)
        } else if step.error == nil, step.phase == .copying, operation.survivorsAfter == nil {
            for row in backups.values.sorted().compactMap({ transaction.get(VolumeBackup.self, $0) })
            where transaction.snapshot.damage(to: row) != nil {
                guard transaction.count < Limits.writes else { return false }
                try transaction.noteReading(of: VolumeBackup.self, row.id, damage: nil)
            }
        }
        for folder in operation.volumes where step.keptFolders?.contains(folder.name) == true {
            try transaction.noteKept(folder, of: transaction.snapshot.hostname(of: nodeID), hasBackup: true)
        }
        let isOfLostNode = !operation.sourceID.isEmpty && !transaction.snapshot.has(Node.self, operation.sourceID)
        guard let warnings = step.warnings, isOfLostNode, var configuration = transaction.snapshot.backupConfiguration,
            configuration.settings.isEnabled != true
        else { return true }
        let host = transaction.snapshot.hostname(of: nodeID)
        // A node repeats its warnings in the steps of later phases.
        let known = configuration.recoveryWarnings ?? []
        let lines = warnings.map { "on \(host), \($0.prefix(Limits.errorCharacters))" }.filter { !known.contains($0) }
        configuration.recoveryWarnings = Array(
            (lines + known).prefix(BackupConfiguration.recoveryWarningLimit))
        try transaction.put(configuration)
        return true
    }
}

extension NodeVolume {
    /// Without what changes while it is used.
    fileprivate var withoutUse: NodeVolume {
        var volume = self
        (volume.size, volume.containers, volume.isLost) = (nil, nil, nil)
        return volume
    }
}
