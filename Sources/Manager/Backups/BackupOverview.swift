internal import Model
internal import Platform
internal import Store

/// Backups as the API shows them, with the warnings that become alerts.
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
            let rows = backup.volumeBackups.compactMap { snapshot.get(VolumeBackup.self, $0) }
            return BackupListing.Entry(backup, saved: rows.filter { $0.backupID == backup.id })
        }
        if let timetable {
            listing.warnings = failures(in: backups) + Self.shortened(BackupSelection.warnings(in: snapshot))
            if let id = backups.last(where: { $0.phase == .done })?.foreignBackupID {
                listing.warnings.append(
                    "another cluster has written the backup \(id) to the target, and 'backup recover' takes the newest backup of "
                        + "either. Run 'clusterctl backup configure --disable' on that cluster")
            }
            if let due = timetable.overdueSince {
                listing.warnings.append("the backup that was due at \(due) is overdue")
            }
        } else {
            listing.warnings = ["backups are off. Turn them on with 'clusterctl backup configure --enable'"]
            listing.warnings += Self.shortened(configuration.recoveryWarnings ?? [])
        }
        listing.warnings += Self.shortened(failedChecks(in: configuration))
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

    /// The failures of the last backup of all volumes and of the last backup, unless their volumes were saved or removed since.
    private func failures(in backups: [ClusterBackup]) -> [String] {
        let removal =
            backups.last { $0.phase == .done }?.removalError.map { ["old backups were not removed: \($0)"] } ?? []
        let ended = backups.filter { $0.phase != .running }
        let recent = ended.filter(\.isWhole).suffix(1) + ended.suffix(1).filter { !$0.isWhole }
        return Self.shortened(recent.flatMap(openFailures)) + removal
    }

    private func openFailures(of backup: ClusterBackup) -> [String] {
        let open = backup.failures.filter { failure in
            failure.volumeIDs.isEmpty
                || failure.volumeIDs.flatMap({ records(of: $0, after: backup) }).contains {
                    snapshot.backups(of: $0).last?.createdAt ?? .zero < backup.createdAt
                }
        }
        let verb = backup.phase == .failed ? "has failed:" : "has not saved"
        return open.map { "the backup \(backup.id) \(verb) \($0.message)" }
    }

    /// The record with this ID, and those that the volume may have got since by a move.
    private func records(of id: String, after backup: ClusterBackup) -> [ClusterVolume] {
        snapshot.volumes(named: String(id.cut(byte: "/").after ?? "")).filter {
            ($0.id == id || $0.createdAt > backup.createdAt) && $0.isReleased != true
        }
    }

    /// The failed checks of subjects that still have a backup.
    private func failedChecks(in configuration: BackupConfiguration) -> [String] {
        guard !configuration.failedChecks.isEmpty else { return [] }
        let subjects = Set(snapshot.all(VolumeBackup.self).map(\.subject) + [ClusterBackup.subject])
        return configuration.failedChecks.filter { subjects.contains($0.subject) }.map {
            "'backup verify' has failed for \($0.subject): \($0.message)"
        }
    }

    private static func shortened(_ lines: [String]) -> [String] {
        let more = lines.count - warningsOfOneKind
        return lines.prefix(warningsOfOneKind) + (more > 0 ? ["and \(more) more like these"] : [])
    }
}
