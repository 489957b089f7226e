import Model
import Planning
import Platform
import Store

/// Finds the volumes in a backup that their services had left for another one before it was made. Pure.
///
/// The restore of a stack skips them, so that their outdated files do not pass for the data that a user has chosen.
struct AbandonedVolumes {
    let backup: ClusterBackup
    /// Its rows of one stack or service, including those that it lists from earlier backups.
    let rows: [VolumeBackup]
    let services: MountingServices

    /// Whether no service has mounted the volume at the time of the backup, none does now, and another volume had taken its place.
    func contains(_ row: VolumeBackup) -> Bool {
        let snapshot = services.snapshot
        let isEarlier = row.backupID != backup.id
        guard isEarlier ? !backup.hasFailed(toSave: row.volume.name) : !row.wasMounted else { return false }
        let records = snapshot.volumes(named: row.volume.name).filter(row.isOf)
        let uses = records.flatMap { $0.uses ?? [] }
        guard records.flatMap(services.uses).allSatisfy({ $0.mounts.isEmpty && !$0.writes }),
            uses.allSatisfy({ snapshot.service(ofSlot: $0.slot) == nil })
        else { return false }
        let saved = [row] + records.flatMap { snapshot.backups(of: $0) }
        let paths = Set(saved.flatMap(\.containerPaths) + uses.map(\.target))
        return rows.contains { next in
            guard next.backupID == backup.id, next.wasMounted else { return false }
            // Only the backup of a stack shows that the stack did not write to a volume that it lacks.
            let isKnown = (next.uses ?? []).contains {
                backup.stack != nil && $0.stack == backup.stack || !snapshot.named(Service.self, $0.service).isEmpty
            }
            // A backup has no paths for a directory of which a service mounts only parts.
            let isSameSlot = !isEarlier && !row.volume.isFolder && next.slots.contains(where: row.slots.contains)
            return (isKnown || !isEarlier) && (isSameSlot || !paths.isDisjoint(with: next.containerPaths))
        }
    }
}

extension VolumeBackup {
    /// Whether a service mounted the volume when it was saved. True for backups of earlier versions, which do not say.
    var wasMounted: Bool { uses?.contains { !$0.paths.isEmpty || volume.owner != nil } ?? true }

    fileprivate var containerPaths: [String] { (uses ?? []).flatMap(\.paths) + [volume.target].compactMap(\.self) }
}

extension ClusterBackup {
    /// Whether it has tried to save a volume of this name, and has failed.
    func hasFailed(toSave name: String) -> Bool {
        failures.flatMap(\.volumeIDs).contains { String($0.cut(byte: "/").after ?? "") == name }
    }
}
