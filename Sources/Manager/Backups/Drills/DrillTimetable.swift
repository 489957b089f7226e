import Model
import Planning
import Platform
import Store

/// Decides which stack is due for its weekly drill, and which old drills are forgotten. Pure.
struct DrillTimetable {
    enum Limits {
        static let period: Duration = .seconds(7 * 86_400)
        /// After a drill that has failed or was cancelled.
        static let retry: Duration = .seconds(86_400)
        /// A new stack, or one with new settings of backups, is probably still being set up.
        static let firstDelay: Duration = .seconds(3_600)
        /// After a backup, in which old backups are removed. A drill that is late by `retry` does not wait for it.
        static let quiet: Duration = .seconds(600)
        /// How long an ended drill stays for the clients that follow it.
        static let memory: Duration = .seconds(3_600)
    }

    let snapshot: Snapshot
    let now: Timestamp

    /// The first stack that is due and has data in the newest backup.
    var dueStack: String? {
        guard let configuration = snapshot.backupConfiguration, configuration.settings.isEnabled == true,
            configuration.settings.hasWeeklyDrills == true, let backup = try? snapshot.completeBackup(nil)
        else { return nil }
        let isQuiet = now - backup.updatedAt >= Limits.quiet && !snapshot.backups.contains { $0.phase == .running }
        let drills = snapshot.drills
        let services = Dictionary(grouping: snapshot.all(Service.self) { $0.spec.stack != nil }) { $0.spec.stack ?? "" }
        return snapshot.stackNames.first { stack in
            let created = services[stack]?.map(\.createdAt).min() ?? now
            var due = max(configuration.createdAt, created) + Limits.firstDelay
            // A time in the future is from a leader whose clock ran ahead.
            if let last = drills.last(where: { $0.stack == stack && $0.keptName == nil && $0.createdAt <= now }) {
                let hasPassed = last.outcome?.result == .ok || last.outcome?.result == .partial
                due = last.createdAt + (hasPassed ? Limits.period : Limits.retry)
            }
            return now >= due + (isQuiet ? .zero : Limits.retry)
                && !StackBackups(of: stack, in: backup, snapshot).isEmpty
        }
    }

    /// The ended drills that say nothing about a present stack.
    var outdated: [Drill] {
        let (drills, stacks) = (snapshot.drills, Set(snapshot.stackNames))
        return drills.filter { drill in
            guard drill.hasEnded, now - drill.updatedAt > Limits.memory else { return false }
            let newest = drills.last { $0.stack == drill.stack && $0.keptName == nil }
            return !stacks.contains(drill.stack)
                || drill.id != newest?.id && drill.id != snapshot.lastDrill(of: drill.stack)?.id
        }
    }
}
