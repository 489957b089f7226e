import Model
import Planning
import Platform

extension BackupSettings {
    /// Anyone who can read the target can try passphrases.
    private static let passphraseBytes = 12...1_024
    private static let keptCounts = 0...1_000
    private static let stackPlans = 200
    private static let shortestInterval: Duration = .seconds(900)
    /// The default retention of a frequent schedule: every backup of the last hours, and one per hour for the last days.
    private static let hoursOfAllBackups = 4
    private static let daysOfHourlyBackups = 2

    /// As the API shows them.
    var shown: BackupSettings {
        var settings = self
        (settings.target, settings.passphrase) = (BackupTarget(url: target?.url), nil)
        settings.target?.bandwidth = target?.bandwidth
        (settings.schedule, settings.timeZone) = (schedule ?? Self.defaultSchedule, timeZone ?? "UTC")
        let own = retention(for: nil)
        settings.keep = own
        for (stack, plan) in stacks ?? [:] {
            let different = retention(for: stack).filter { plan.keep?[$0.key] != nil || own[$0.key] != $0.value }
            settings.stacks?[stack]?.keep = different.isEmpty ? nil : different
        }
        return settings
    }

    /// How many periods keep a backup of the cluster or of a stack, by the name of each `Period`. Where the user has set no count, it
    /// follows the schedule.
    func retention(for stack: String?) -> [String: Int] {
        let plan = stack.flatMap { stacks?[$0] }
        var counts = Dictionary(uniqueKeysWithValues: Period.allCases.map { ($0.rawValue, $0.defaultCount) })
        for text in [schedule, plan?.schedule].compactMap(\.self) {
            guard let (hours, runs) = (try? JobSchedule(text))?.frequency, hours * runs > 1 else { continue }
            let frequent = [
                Period.last.rawValue: runs > 1 ? runs * Self.hoursOfAllBackups : 0,
                Period.hourly.rawValue: hours * Self.daysOfHourlyBackups,
            ]
            counts.merge(frequent, uniquingKeysWith: max)
        }
        return counts.merging(keep ?? [:]) { $1 }.merging(plan?.keep ?? [:]) { $1 }
    }

    /// The settings with the members that `changes` has. The credentials of one target are never sent to another.
    func updated(by changes: BackupSettings, at now: Timestamp = .zero) throws(Refusal) -> BackupSettings {
        var (next, wanted) = (self, changes.target ?? BackupTarget())
        if wanted.url == nil || wanted.url == target?.url {
            for path in [\BackupTarget.url, \.rootCertificate, \.sshKey, \.knownHosts] {
                wanted[keyPath: path] = wanted[keyPath: path] ?? target?[keyPath: path]
            }
            wanted.credentials = wanted.credentials ?? target?.credentials
        }
        wanted.bandwidth = (wanted.bandwidth ?? target?.bandwidth).flatMap { $0 == 0 ? nil : $0 }
        (next.target, next.passphrase) = (wanted, changes.passphrase ?? passphrase)
        (next.schedule, next.timeZone) = (changes.schedule ?? schedule, changes.timeZone ?? timeZone)
        (next.needsLabel, next.isEnabled) = (changes.needsLabel ?? needsLabel, changes.isEnabled ?? isEnabled ?? true)
        next.keep = (keep ?? [:]).merging(changes.keep ?? [:]) { $1 }
        for (stack, change) in (changes.stacks ?? [:]).sorted(by: { $0.key < $1.key }) {
            var plans = next.stacks ?? [:]
            plans[stack] = change.schedule == "" ? nil : try next.plan(plans[stack], updatedBy: change, at: now)
            next.stacks = plans.isEmpty ? nil : plans
        }
        try next.check()
        return next
    }

    private func plan(_ former: StackPlan?, updatedBy change: StackPlan, at now: Timestamp) throws(Refusal) -> StackPlan
    {
        var plan = former ?? StackPlan()
        if let keep = change.keep { plan.keep = (plan.keep ?? [:]).merging(keep) { $1 } }
        guard let text = change.schedule, text != plan.schedule else { return plan }
        // The minutes of a schedule are the same in each of its hours, so a day's worth of times shows the shortest gap.
        let schedule = try timetable(text)
        let times = Array(sequence(first: now, next: schedule.next).dropFirst().prefix(100))
        guard zip(times, times.dropFirst()).allSatisfy({ $1 - $0 >= Self.shortestInterval }) else {
            throw Refusal(.invalid, "a stack can have a backup every 15 minutes at most, as with '*/15 * * * *'")
        }
        plan.schedule = text
        plan.since = now
        return plan
    }

    private func check() throws(Refusal) {
        guard let target, target.url != nil, let passphrase else {
            throw Refusal(.invalid, "backups need a target and a passphrase. Give --target and --passphrase-file")
        }
        do { _ = try target.checkedPlace() } catch { throw Refusal(.invalid, error.description) }
        guard Self.passphraseBytes.contains(passphrase.utf8.count), !passphrase.utf8.contains(where: { $0 < 0x20 })
        else {
            throw Refusal(.invalid, "the passphrase must be one line of 12 to 1024 characters")
        }
        _ = try timetable()
        guard stacks?.count ?? 0 <= Self.stackPlans else {
            throw Refusal(.invalid, "at most \(Self.stackPlans) stacks can have settings of their own")
        }
        let counts = ([keep] + (stacks ?? [:]).values.map(\.keep)).compactMap(\.self).joined()
        guard counts.allSatisfy({ Period(rawValue: $0.key) != nil && Self.keptCounts.contains($0.value) }) else {
            let names = Period.allCases.map(\.rawValue).joined(separator: ", ")
            throw Refusal(.invalid, "--keep takes \(names), each with a number from 0 to 1000, such as daily=14")
        }
    }
}
