import Model
import Planning
import Platform
import Store

/// Decides when a backup of the cluster or of one stack is due, and when it is overdue. Pure.
struct BackupTimetable {
    enum Limits {
        /// A backup that has failed in whole or in part is tried again after this time, up to `attempts` in all.
        static let retry: Duration = .seconds(900)
        static let attempts = 3
        static let grace: Duration = .seconds(3_600)
    }

    /// Nil for the whole cluster.
    let stack: String?
    private let schedule: JobSchedule
    private let since: Timestamp
    /// Oldest first.
    private let backups: [ClusterBackup]
    private let now: Timestamp

    /// Nil while backups are off.
    init?(_ snapshot: Snapshot, of stack: String? = nil, at now: Timestamp) {
        let plan = stack.flatMap { snapshot.backupConfiguration?.settings.stacks?[$0] }
        guard let configuration = snapshot.backupConfiguration, configuration.settings.isEnabled == true,
            stack == nil || plan?.schedule != nil, let schedule = try? configuration.settings.timetable(plan?.schedule)
        else { return nil }
        self.stack = stack
        // Times in the future are from a leader whose clock ran ahead.
        (self.schedule, self.now) = (schedule, now)
        let begin = max(configuration.scheduledSince, plan?.since ?? .zero)
        since = begin <= now ? begin : now + (.zero - Limits.grace)
        backups = snapshot.backups.filter { ($0.isWhole || stack != nil && $0.stack == stack) && $0.createdAt <= now }
    }

    /// That of the cluster, and then those of the stacks that have a schedule and data to save.
    static func all(_ snapshot: Snapshot, at now: Timestamp) -> [BackupTimetable] {
        guard let whole = BackupTimetable(snapshot, at: now) else { return [] }
        guard let stacks = snapshot.backupConfiguration?.settings.stacks else { return [whole] }
        let selection = BackupSelection(snapshot)
        let saved = stacks.keys.sorted().filter { stack in
            StackPlaces(of: stack, selection).records.contains { selection.coverage(of: $0) == .saved }
        }
        return [whole] + saved.compactMap { BackupTimetable(snapshot, of: $0, at: now) }
    }

    /// The one whose backup begins now. The cluster comes first, and then the stack that has waited longest.
    static func due(in snapshot: Snapshot, at now: Timestamp) -> BackupTimetable? {
        let due = all(snapshot, at: now).filter { $0.next.map { $0 <= now } ?? false }
        return due.first { $0.stack == nil }
            ?? due.min { $0.backups.last?.createdAt ?? .zero < $1.backups.last?.createdAt ?? .zero }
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
