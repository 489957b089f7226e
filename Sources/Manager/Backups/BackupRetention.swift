internal import Model
internal import Platform
internal import Store

/// Decides which backups are removed. Pure.
///
/// It removes only snapshots of backups that the state knows. A cluster that was restored from an older backup leaves the later ones alone.
struct BackupRetention {
    let snapshot: Snapshot
    /// The snapshots of the two repositories.
    let cluster: [StoredSnapshot]
    let volumes: [StoredSnapshot]

    /// The backups that are no longer kept, and those that the target has lost. The failures since the last success stay for `status`.
    var expired: [ClusterBackup] {
        let (all, stored) = (snapshot.backups, Set(cluster.filter { $0.has(BackupTag.state) }.compactMap(\.backupID)))
        let done = all.filter { $0.phase == .done && stored.contains($0.id) }
        let whole = done.filter(\.isWhole)
        let (lastWhole, settings) = (whole.last, snapshot.backupConfiguration?.settings ?? BackupSettings())
        // Backups of single volumes or stacks, and incomplete ones, must not push out better ones.
        let kept = Set([done, whole, whole.filter(\.failures.isEmpty)].flatMap { Self.kept(of: $0, by: settings) })
            .union(snapshot.all(StackRelease.self).compactMap { $0.data?.backupID })
        // The schedule counts these, to know whether it tries again.
        let attempts = all.filter(\.isWhole).suffix(BackupTimetable.Limits.attempts).reversed().prefix {
            !$0.failures.isEmpty
        }
        return all.filter { backup in
            switch backup.phase {
            case .done: !kept.contains(backup.id) && !attempts.contains(backup)
            case .failed: backup.createdAt < lastWhole?.createdAt ?? .zero && !attempts.contains(backup)
            case .running, .expired: false
            }
        }
    }

    /// The IDs of the newest backup, and of the newest one in each of the last periods that have one. Periods are counted in UTC.
    static func kept(of backups: [ClusterBackup], by settings: BackupSettings) -> Set<String> {
        var kept = Set(backups.suffix(1).map(\.id))
        for period in BackupSettings.Period.allCases {
            var seen = Set<Int64>()
            for (place, backup) in backups.enumerated().reversed() where seen.count < settings.count(of: period) {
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

    /// The snapshots to remove from a repository. Those of volumes include the first passes, which are not consistent.
    func snapshotIDs(in name: BackupRepository.Name) -> [String] {
        let unneeded = Set(unneeded.map(\.id))
        return (name == .cluster ? cluster : volumes).filter { stored in
            if snapshot.has(VolumeBackup.self, stored.id) { return unneeded.contains(stored.id) }
            guard let phase = stored.backupID.flatMap({ snapshot.get(ClusterBackup.self, $0) })?.phase else {
                return false
            }
            return phase != .running && (phase != .done || name == .volumes)
        }.map(\.id)
    }
}
