internal import Model
internal import Platform
internal import Store

/// Backups as the API shows them, with the warnings of `status`.
struct BackupOverview {
    private static let warningsOfOneKind = 10

    let snapshot: Snapshot
    let now: Timestamp

    var listing: BackupListing {
        var listing = BackupListing()
        guard let configuration = snapshot.backupConfiguration else { return listing }
        let (timetable, backups) = (
            BackupTimetable(snapshot, at: now), snapshot.backups.filter { $0.phase != .expired }
        )
        (listing.settings, listing.nextAt) = (configuration.settings.shown, timetable?.next)
        listing.backups = backups.map { backup in
            let sizes = backup.volumeBackups.compactMap { snapshot.read(VolumeBackup.self, $0, \.volume.size) ?? nil }
            return BackupListing.Entry(backup, size: sizes.reduce(0, &+))
        }
        if let timetable {
            listing.warnings = failures(in: backups)
            if let due = timetable.overdueSince {
                listing.warnings.append("the backup that was due at \(due) is overdue")
            }
        } else {
            listing.warnings = ["backups are off. Turn them on with 'clusterctl backup configure --enable'"]
        }
        var waits: [String] = []
        for plan in RecoveryPlanner(snapshot, at: now).plans {
            if case .wait(let reason) = plan.step {
                waits.append(
                    "the volume \(VolumeWait.names(plan.records)) of \(plan.records[0].hostname) is not restored yet: \(reason)"
                )
            } else {
                listing.restoring += plan.records.count
            }
        }
        listing.warnings += Self.shortened(waits)
        return listing
    }

    /// Those of the last backup of all volumes, unless their volumes were saved or removed since.
    private func failures(in backups: [ClusterBackup]) -> [String] {
        let removal =
            backups.last { $0.phase == .done }?.removalError.map { ["old backups were not removed: \($0)"] } ?? []
        guard let last = backups.last(where: { $0.volumeID == nil && $0.phase != .running }) else { return removal }
        let open = last.failures.filter { failure in
            failure.volumeIDs.isEmpty
                || failure.volumeIDs.compactMap { snapshot.get(ClusterVolume.self, $0) }.contains {
                    snapshot.backups(of: $0).last?.createdAt ?? .zero < last.createdAt
                }
        }
        let verb = last.phase == .failed ? "has failed:" : "has not saved"
        return Self.shortened(open.map { "the backup \(last.id) \(verb) \($0.message)" }) + removal
    }

    private static func shortened(_ lines: [String]) -> [String] {
        let more = lines.count - warningsOfOneKind
        return lines.prefix(warningsOfOneKind) + (more > 0 ? ["and \(more) more like these"] : [])
    }
}
