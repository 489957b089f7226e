import APIClient
import DataPlanning
package import Model
import Planning
package import Platform
package import Store

/// Backups as the API shows them, with the warnings that become alerts.
package struct BackupOverview {
    static let adviceOnLastingDamage =
        "Choose a new target with 'clusterctl backup configure --target', and keep the old one for the backups that it can still restore"
    private static let warningsOfOneKind = 10

    package let snapshot: Snapshot
    package let now: Timestamp

    package init(snapshot: Snapshot, now: Timestamp) {
        (self.snapshot, self.now) = (snapshot, now)
    }

    package var listing: BackupListing {
        var listing = BackupListing()
        guard let configuration = snapshot.backupConfiguration else { return listing }
        let (timetable, backups) = (
            BackupTimetable(snapshot, at: now), snapshot.backups.filter { $0.phase != .expired }
        )
        (listing.settings, listing.nextAt) = (configuration.settings.shown, timetable?.next)
        listing.backups = backups.map { backup in
            let rows = backup.volumeBackups.compactMap { snapshot.get(VolumeBackup.self, $0) }
            var entry = BackupListing.Entry(backup, saved: rows.filter { $0.backupID == backup.id })
            for (subject, extent) in snapshot.damagedParts(of: backup) {
                entry.failures.append(
                    "\(subject): \(extent == .damaged ? "it is corrupt" : "it may share corrupt data with another backup")"
                )
                if entry.damage != .damaged { entry.damage = extent }
            }
            return entry
        }
        if timetable != nil {
            let leftOut = BackupSelection.warnings(in: snapshot) + UnsavedData.warnings(in: snapshot)
            listing.warnings = failures(in: backups) + Self.shortened(leftOut)
            if let id = backups.last(where: { $0.phase == .done })?.foreignBackupID {
                listing.warnings.append(
                    "another cluster has written the backup \(id) to the target, and 'backup recover' takes the newest backup of "
                        + "either. Run 'clusterctl backup configure --disable' on that cluster")
            }
            for timetable in BackupTimetable.all(snapshot, at: now) {
                guard let due = timetable.overdueSince else { continue }
                let owner = timetable.stack.map { " of the stack \($0)" } ?? ""
                listing.warnings.append("the backup\(owner) that was due at \(due) is overdue")
            }
        } else {
            listing.warnings = ["backups are off. Turn them on with 'clusterctl backup configure --enable'"]
            listing.warnings += Self.shortened(configuration.recoveryWarnings ?? [])
        }
        listing.warnings += [failedChecks(in: configuration), damages(in: configuration), losses].flatMap(
            Self.shortened)
        var waits: [String] = []
        let planner = RecoveryPlanner(snapshot, at: now)
        let report = RecoveryReport(snapshot: snapshot, now: now)
        listing.places = report.places(planner)
        listing.loads = report.loads()
        for plan in planner.plans {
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

    /// The backups as a caller sees them who may read only some volumes: with these, and without the target.
    func listing(for view: AccessView) -> BackupListing {
        var listing = BackupListing()
        guard let configuration = snapshot.backupConfiguration else { return listing }
        listing.settings = BackupSettings()
        listing.settings?.isEnabled = configuration.settings.isEnabled
        listing.nextAt = BackupTimetable(snapshot, at: now)?.next
        listing.loads = RecoveryReport(snapshot: snapshot, now: now).loads(where: view.shows)
        let isShown = { (id: String) in snapshot.get(ClusterVolume.self, id).map(view.shows) == true }
        listing.backups = snapshot.backups.filter { $0.phase != .expired }.compactMap { given -> BackupListing.Entry? in
            let rows = given.volumeBackups.compactMap { snapshot.get(VolumeBackup.self, $0) }.filter {
                $0.backupID == given.id && view.shows($0)
            }
            let isOwn = given.volumeID.map(isShown) ?? given.stack.map(view.showsServices) ?? false
            var backup = given
            backup.leftOut = isOwn ? given.leftOut : nil
            backup.failures = given.failures.filter { $0.volumeIDs.contains(where: isShown) }
            // The reason may name the target.
            if given.phase == .failed {
                backup.failures = [.init("an administrator sees the reason in 'clusterctl backup ls'")]
            }
            guard isOwn || !rows.isEmpty || given.isWhole && !backup.failures.isEmpty else { return nil }
            var entry = BackupListing.Entry(backup, saved: rows)
            entry.damage = rows.lazy.compactMap(snapshot.damage).first
            return entry
        }
        return listing
    }

    /// The failures of the last backup of all volumes, and of the last one of each stack or volume since, unless their volumes were saved or removed since.
    private func failures(in backups: [ClusterBackup]) -> [String] {
        let removal =
            backups.last { $0.phase == .done }?.removalError.map { ["old backups were not removed: \($0)"] } ?? []
        let ended = backups.filter { $0.phase != .running }
        var scopes = Set<String?>()
        let recent = ended[(ended.lastIndex(where: \.isWhole) ?? 0)...].reversed().filter {
            scopes.insert($0.only).inserted
        }
        .reversed()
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

    /// The subjects whose newest backup is damaged or suspect.
    private func damages(in configuration: BackupConfiguration) -> [String] {
        guard let damages = configuration.damages else { return [] }
        let rows = snapshot.all(VolumeBackup.self, where: snapshot.isListed).sorted { $0.createdAt < $1.createdAt }
        let parts: [any BackupPart] = rows + snapshot.backups.filter { $0.phase == .done }
        return damages.compactMap { damage in
            guard let newest = parts.last(where: { [$0.subject, BackupDamage.wholeTarget].contains(damage.subject) }),
                snapshot.damage(to: newest) != nil
            else { return nil }
            guard damage.subject != BackupDamage.wholeTarget else {
                guard damage.foundAt > newest.reading?.time ?? newest.createdAt else { return nil }
                return
                    "all backups are suspect: \(damage.message). 'clusterctl backup run' repairs the target if it can"
            }
            let fact = "the backup of \(damage.subject) cannot be restored: \(damage.message)"
            // A repair reads the volume again, so it cannot help one that waits for this backup.
            let isAwaited = !snapshot.all(ClusterVolume.self) { $0.awaitedBackup == newest.id }.isEmpty
            return isAwaited ? fact : "\(fact). 'clusterctl backup run' repairs the target if it can"
        }
    }

    /// The places that have lost most of their content, and have not got it back.
    private var losses: [String] {
        let open = snapshot.all(VolumeBackup.self) { row in
            row.loss.map { !$0.isAccepted && now - $0.time < BackupRetention.afterLoss } ?? false
        }
        return open.sorted { $0.createdAt < $1.createdAt }.compactMap { row -> String? in
            let (name, size) = (row.volume.shortName, row.volume.size ?? 0)
            guard
                let record = snapshot.volumes(named: row.volume.name).first(where: {
                    row.isOf($0) && $0.isReleased != true
                }),
                record.updatedAt <= row.loss?.time ?? now || record.volume.size ?? 0 < size / 2,
                let backup = snapshot.backups.last(where: { $0.phase == .done && $0.volumeBackups.contains(row.id) })
            else { return nil }
            return "\(row.displayName) on \(record.hostname) has shrunk from \(ByteSize.decimal(size)) to "
                + "\(ByteSize.decimal(row.loss?.size ?? 0)). 'clusterctl backup restore \(name) --backup "
                + "\(backup.id)' restores the data. If this was intended, run 'clusterctl backup run \(name)'"
        }
    }

    /// See `BackupListing.unsavedPlaces`.
    package var unsavedPlaces: Int? {
        guard snapshot.backupConfiguration == nil,
            snapshot.all(Cluster.self).first?.spec.labels?[Label.backupReminder.name] != "false"
        else { return nil }
        let selection = BackupSelection(snapshot)
        let count = selection.volumes.count { record in
            selection.includes(record)
                && selection.services.uses(of: record).contains { $0.writes && !$0.service.spec.leavesDataBehind }
        }
        return count == 0 ? nil : count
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
