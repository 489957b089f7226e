import DataPlanning
import Model
import Planning
import Platform
import Store

/// Decides which backups are removed. Pure.
///
/// It removes only snapshots of backups that the state knows. A cluster that was restored from an older backup leaves the later ones alone.
struct BackupRetention {
    /// How long a backup stays for data that was removed, or has mostly been lost.
    static let afterLoss: Duration = .seconds(90 * 86_400)

    let snapshot: Snapshot
    /// The snapshots of the two repositories.
    let cluster: [StoredSnapshot]
    let volumes: [StoredSnapshot]
    let now: Timestamp

    /// The backups that are no longer kept, and those that the target has lost, unless they are pinned. The failures since the last success stay for `status`.
    var expired: [ClusterBackup] {
        let (all, stored) = (snapshot.backups, Set(cluster.filter { $0.has(BackupTag.state) }.compactMap(\.backupID)))
        let done = all.filter { $0.phase == .done && stored.contains($0.id) }
        let whole = done.filter(\.isWhole)
        let (lastWhole, settings) = (whole.last, snapshot.backupConfiguration?.settings ?? BackupSettings())
        // Incomplete and damaged backups must not push out better ones.
        let kept = Set([whole, whole.filter(isSound)].flatMap { Self.kept(of: $0, by: settings) })
            .union(keptForStacks(among: done, by: settings)).union(keptForLostData(among: done))
            .union(done.suffix(1).map(\.id)).union(snapshot.drills.filter { !$0.hasEnded }.compactMap(\.backupID))
            .union(snapshot.all(StackRelease.self).compactMap { $0.data?.backupID })
        // The schedule counts these, to know whether it tries again.
        let attempts = all.filter(\.isWhole).suffix(BackupTimetable.Limits.attempts).reversed().prefix {
            !$0.failures.isEmpty
        }
        return all.filter { backup in
            switch backup.phase {
            case .done: backup.pin == nil && !kept.contains(backup.id) && !attempts.contains(backup)
            case .failed: backup.createdAt < lastWhole?.createdAt ?? .zero && !attempts.contains(backup)
            case .running, .expired: false
            }
        }
    }

    private func isSound(_ backup: ClusterBackup) -> Bool {
        backup.failures.isEmpty && !snapshot.damagedParts(of: backup).contains { $0.extent == .damaged }
    }

    /// The backups of one stack or volume count among themselves, and with those of the cluster. No other stack pushes them out.
    private func keptForStacks(among done: [ClusterBackup], by settings: BackupSettings) -> Set<String> {
        let stacks = Set(done.compactMap(\.stack)).union((settings.stacks ?? [:]).keys)
        let scopes = stacks.map { ($0 as String?, nil as String?) } + Set(done.compactMap(\.volumeID)).map { (nil, $0) }
        let sound = Set(done.filter(isSound).map(\.id))
        var kept = Set<String>()
        for (stack, volumeID) in scopes {
            let series = done.filter { $0.isWhole || $0.stack == stack && $0.volumeID == volumeID }
            let ids = Self.kept(of: series.filter { sound.contains($0.id) }, by: settings, for: stack)
                .union(series.suffix(BackupTimetable.Limits.attempts).filter { !sound.contains($0.id) }.map(\.id))
            // A stack with a retention of its own may keep the cluster's backups for longer.
            let keepsWhole = stack.flatMap { settings.stacks?[$0]?.keep } != nil
            kept.formUnion(series.filter { ids.contains($0.id) && (keepsWhole || !$0.isWhole) }.map(\.id))
        }
        return kept
    }

    /// The last backup of each stack and place that no longer exists, and the last one before a place lost most of its content.
    private func keptForLostData(among done: [ClusterBackup]) -> Set<String> {
        let selection = BackupSelection(snapshot)
        var kept = Set<String>()
        var seen = Set(snapshot.stackNames.map { ["stack", "", $0] })
        for backup in done.reversed() {
            // The keys of a removed stack are in the state, also if its volumes have stayed.
            for stack in backup.stacks ?? [] where now - backup.createdAt < Self.afterLoss {
                if seen.insert(["stack", "", stack]).inserted { kept.insert(backup.id) }
            }
            for row in backup.volumeBackups.compactMap({ snapshot.get(VolumeBackup.self, $0) }) {
                if let loss = row.loss, now - loss.time < Self.afterLoss, seen.insert([row.id]).inserted {
                    kept.insert(backup.id)
                }
                // A volume that was created again under its name is compared with the earlier one, and gets a `loss`.
                let exists = snapshot.volumes(named: row.volume.name).contains { row.isOf($0) && selection.hasData($0) }
                guard !exists, row.isTemporary != true, now - backup.createdAt < Self.afterLoss else { continue }
                if seen.insert([row.volume.name, row.hostname]).inserted { kept.insert(backup.id) }
            }
        }
        return kept
    }

    /// The IDs of the newest backup, and of the newest one in each of the last periods that have one. Periods are counted in UTC.
    static func kept(of backups: [ClusterBackup], by settings: BackupSettings, for stack: String? = nil) -> Set<String>
    {
        var kept = Set(backups.suffix(1).map(\.id))
        let counts = settings.retention(for: stack)
        for period in BackupSettings.Period.allCases {
            var seen = Set<Int64>()
            for (place, backup) in backups.enumerated().reversed()
            where seen.count < counts[period.rawValue] ?? 0 {
                let (seconds, days) = (backup.createdAt.seconds, backup.createdAt.seconds / 86_400)
                let date = CivilDate(daysSince1970: days)
                let number: Int64 =
                    switch period {
                    case .last: Int64(place)
                    case .hourly: seconds / 3_600
                    case .daily: days
                    // 1970 began on a Thursday.
                    case .weekly: (days + 3) / 7
                    case .monthly: date.year * 12 + Int64(date.month)
                    case .yearly: date.year
                    }
                if seen.insert(number).inserted { kept.insert(backup.id) }
            }
        }
        return kept
    }

    /// The backups of volumes that nothing needs any more, and those that the target has lost.
    var unneeded: [VolumeBackup] {
        let needed = Set(snapshot.backups.filter { $0.phase == .done }.flatMap(\.volumeBackups))
            .union(snapshot.awaitedVolumes.compactMap(\.awaitedBackup))
        let stored = Set(volumes.map(\.id))
        return snapshot.all(VolumeBackup.self) { !needed.contains($0.id) || !stored.contains($0.id) }
    }

    /// The first passes that the next backup builds on.
    private var parents: Set<String> {
        Set(snapshot.all(ClusterVolume.self).compactMap { snapshot.backups(of: $0).last?.firstPassID })
    }

    /// The expired backups that leave the state. One stays while the target keeps a first pass of it, which only its tag makes known.
    var forgotten: [ClusterBackup] {
        let parents = parents
        let needed = Set(volumes.filter { parents.contains($0.id) }.compactMap(\.backupID))
        return snapshot.backups.filter { $0.phase == .expired && !needed.contains($0.id) }
    }

    /// The snapshots to remove from a repository. Those of volumes include the first passes, which are not consistent, except
    /// the parents of the next backup.
    func snapshotIDs(in name: BackupRepository.Name) -> [String] {
        let unneeded = Set(unneeded.map(\.id))
        let parents = parents
        return (name == .cluster ? cluster : volumes).filter { stored in
            if parents.contains(stored.id) { return false }
            if snapshot.has(VolumeBackup.self, stored.id) { return unneeded.contains(stored.id) }
            guard let phase = stored.backupID.flatMap({ snapshot.get(ClusterBackup.self, $0) })?.phase else {
                return false
            }
            return phase != .running && (phase != .done || name == .volumes)
        }.map(\.id)
    }
}
