internal import Model
internal import Platform
internal import Store

/// Decides when a backup is due, and when one is overdue. Backups of single volumes or stacks do not count. Pure.
struct BackupTimetable {
    enum Limits {
        /// A backup that has failed in whole or in part is tried again after this time, up to `attempts` in all.
        static let retry: Duration = .seconds(900)
        static let attempts = 3
        static let grace: Duration = .seconds(3_600)
    }

    private let schedule: JobSchedule
    private let since: Timestamp
    /// Oldest first.
    private let backups: [ClusterBackup]
    private let now: Timestamp

    /// Nil while backups are off.
    init?(_ snapshot: Snapshot, at now: Timestamp) {
        guard let configuration = snapshot.backupConfiguration, configuration.settings.isEnabled == true,
            let schedule = try? configuration.settings.timetable()
        else { return nil }
        // Times in the future are from a leader whose clock ran ahead.
        (self.schedule, self.now) = (schedule, now)
        since = configuration.scheduledSince <= now ? configuration.scheduledSince : now + (.zero - Limits.grace)
        backups = snapshot.backups.filter { $0.isWhole && $0.createdAt <= now }
    }

    /// It is in the past if a backup is due. Times that were missed make one backup, not several.
    var next: Timestamp? {
        guard let due = schedule.last(upTo: now), due > since else { return schedule.next(after: now) }
        let attempts = backups.filter { $0.createdAt >= due }
        guard let last = attempts.last else { return due }
        let needsRetry =
            attempts.count < Limits.attempts && attempts.allSatisfy { $0.phase == .failed || !$0.failures.isEmpty }
        return [needsRetry ? last.updatedAt + Limits.retry : nil, schedule.next(after: now)].compactMap(\.self).min()
    }

    /// The time at which the missing backup was due; nil if none is overdue. One that runs has time until the next is due.
    var overdueSince: Timestamp? {
        let done = backups.last { $0.phase == .done }?.createdAt ?? since
        guard let due = schedule.next(after: max(done, since)), now - due > Limits.grace else { return nil }
        let isInTime = backups.last?.phase == .running && schedule.next(after: due) ?? now > now
        return isInTime ? nil : due
    }
}
