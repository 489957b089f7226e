import DataPlanning
import Model
import Planning
import Platform
import Store

extension Transaction {
    /// Smaller places lose most of their bytes in ordinary use.
    private static let smallestLoss: Int64 = 64 << 10

    /// Writes the backup of a volume. If the volume has lost most of its content, its backup before that is marked and kept.
    mutating func add(_ given: VolumeBackup, to backup: ClusterBackup) throws {
        var row = given
        let isPreview = row.uses?.contains { $0.stack.flatMap { get(StackSettings.self, $0)?.preview } != nil }
        row.isTemporary = isPreview == true ? true : nil
        let earlier = snapshot.backups(before: row)
        let isNamed = backup.volumeID?.hasSuffix("/" + row.volume.name) == true
        for var old in earlier
        where old.loss?.isAccepted == false && (isNamed || row.volume.size ?? 0 >= (old.volume.size ?? 0) / 2) {
            old.loss?.isAccepted = true
            try put(old)
        }
        if var last = earlier.last, last.loss == nil, row.isTemporary != true, let before = last.volume.size,
            case let size = row.volume.size ?? 0, size < before / 2, before >= Self.smallestLoss || size == 0
        {
            last.loss = .init(noticedAt: now, size: size)
            try put(last)
        }
        try put(row)
    }

    /// Records damage that restic has found while it wrote a backup. Any earlier backup may share it.
    mutating func noteDamage(_ message: String, during backup: ClusterBackup) throws {
        try note(BackupDamage(to: BackupDamage.wholeTarget, foundAt: backup.createdAt, message: message))
    }

    /// Records damage that the removal of old backups has found. A damaged backup blocks each removal until it expires, so only the
    /// first report counts. Otherwise every later backup would be suspect, and would start another repair.
    ///
    /// - Parameter wasRepair: whether the backup was read back. The damage is then in earlier ones.
    mutating func noteDamage(_ message: String, inRemovalAfter backup: ClusterBackup, wasRepair: Bool) throws {
        // restic names another blob each time.
        let withoutIDs = { (text: String) in text.filter { !$0.isHexDigit } }
        let previous = snapshot.backups.last { $0.id != backup.id && $0.phase != .failed }?.removalError
        guard previous.map(withoutIDs) != withoutIDs(message) else { return }
        try note(
            BackupDamage(to: BackupDamage.wholeTarget, foundAt: wasRepair ? backup.createdAt : now, message: message),
            needsRepair: !wasRepair)
    }

    /// Marks the backups as damaged of which the target has lost a snapshot.
    mutating func noteLostSnapshots(cluster: [StoredSnapshot], volumes: [StoredSnapshot]) throws {
        let states = Set(cluster.filter { $0.has(BackupTag.state) }.compactMap(\.backupID))
        let stored = Set(volumes.map(\.id))
        for var backup in snapshot.backups where backup.phase == .done {
            let rows = backup.volumeBackups.filter { !stored.contains($0) }.compactMap { get(VolumeBackup.self, $0) }
            let subjects =
                rows.filter { $0.backupID == backup.id }.map(\.subject)
                + (states.contains(backup.id) ? [] : [ClusterBackup.subject])
            guard let first = subjects.first, !backup.failures.contains(where: { $0.isLost == true }) else { continue }
            let more = subjects.count > 1 ? " and \(subjects.count - 1) more" : ""
            var failure = ClusterBackup.Failure("\(first)\(more): the target has lost the snapshot")
            failure.isLost = true
            backup.failures.append(failure)
            try put(backup)
        }
    }

    /// Only the newest backup lists its images, because no other list is read.
    mutating func note(_ images: [BackupImage], of backup: ClusterBackup) throws {
        for var other in snapshot.backups.reversed() where other.id == backup.id || other.images != nil {
            other.images = other.id == backup.id ? images : nil
            try put(other)
        }
    }

    /// After a change of the target, lists the backups whose state it has, and no others. A change back lists the former ones again,
    /// until the next removal of old backups.
    mutating func listBackups(in stored: [StoredSnapshot]) throws {
        let present = Set(stored.filter { $0.has(BackupTag.state) }.compactMap(\.backupID))
        for var backup in snapshot.backups where backup.phase == (present.contains(backup.id) ? .expired : .done) {
            backup.phase = present.contains(backup.id) ? .done : .expired
            try put(backup)
        }
    }
}

extension Snapshot {
    /// The backups of the same volume that earlier backups have made, oldest first.
    fileprivate func backups(before row: VolumeBackup) -> [VolumeBackup] {
        indexed(VolumeBackup.self, by: VolumeIndex.name, row.volume.name).filter { other in
            other.createdAt < row.createdAt && isListed(other)
                && read(ClusterBackup.self, other.backupID, \.phase) != .failed
                && (other.hostname == row.hostname || other.slots.contains(where: row.slots.contains))
        }.sorted { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }
    }
}

extension BackupSettings {
    /// - Parameter text: the schedule of a stack; nil for that of the cluster.
    func timetable(_ text: String? = nil) throws(Refusal) -> JobSchedule {
        do { return try JobSchedule(text ?? schedule ?? Self.defaultSchedule, in: .named(timeZone ?? "UTC")) } catch {
            throw Refusal(.invalid, "the schedule: \(error)")
        }
    }
}
