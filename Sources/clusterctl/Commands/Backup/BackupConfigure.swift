import APIClient
import HTTP
import Model
import Platform

/// Sets the target, the schedule and the retention of the cluster's backups.
enum BackupConfigure: Command {
    static let reminder = "Run 'clusterctl backup configure' with --target, or with --reminder off"

    static let syntax = Syntax(
        path: ["backup", "configure"], summary: "Set the target, the schedule and the retention of backups",
        options: BackupArguments.target + [
            .value("schedule", "CRON", "Backup schedule (default '\(BackupSettings.defaultSchedule)')"),
            .value("timezone", "ZONE", "Time zone of the schedule (default UTC)"),
            .repeated(
                "keep", "PERIOD=N",
                "Backups to keep: last, hourly, daily, weekly, monthly or yearly (default last=3, daily=7, weekly=4, monthly=6, and more for a frequent schedule)"
            ),
            .value("volumes", "all|labelled", "labelled saves only volumes with martlet.backup=true (default all)"),
            .value("bandwidth", "SIZE", "Upload limit of each node in bytes per second, 0 for no limit"),
            .value(
                "drills", "weekly|off",
                "Whether each stack gets a restore test ('backup drill') every week (default weekly)"),
            .value(
                "workers", "append|full",
                "append lets workers only add backups, through the leader. full gives them the credentials (default append, if it works)"
            ),
            .value(
                "stack", "STACK",
                "Apply --schedule and --keep to this stack, which then gets backups of its own too. --schedule off removes the stack's schedule"
            ),
            .value(
                "reminder", "on|off",
                "Whether data without backups raises an alert until they are set up (default on)"),
            .flag("enable", "Turn backups on again, as after a restore of the cluster"),
            .flag(
                "take-over", "Turn backups on although another cluster uses the target. That cluster stops its backups"),
            .flag("disable", "Turn backups off. Restores still work"),
        ],
        notes: [
            "Omitted settings are unchanged. Without options, the command shows the current settings.",
            "Keep the passphrase and the credentials outside of the cluster. Without them, the backups are lost.",
        ],
        examples: [
            .init(
                "clusterctl backup configure --target s3:https://s3.example.com/shop --credentials s3.env",
                "Back up each night. Prompts for a passphrase"),
            .init(
                "clusterctl backup configure --stack shop --schedule '*/15 * * * *'",
                "Also save one stack every 15 minutes"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var changes = try settings(from: arguments)
        var listing = try await session.backups()
        changes.passphrase = try BackupArguments.passphrase(
            from: arguments, in: session, isNeeded: listing.settings == nil && changes.target?.url != nil, isNew: true)
        if changes != BackupSettings() {
            listing = try await session.showing("opening the target") { [changes] in
                try await session.engine.fetch(
                    BackupListing.self, ["cluster", "backups", "update"],
                    query: arguments.flag("take-over") ? [("takeOver", "1")] : [], method: .post, json: changes)
            }
        }
        guard let settings = listing.settings else {
            guard let isOn = changes.hasReminder else { throw arguments.usage("backups are not set up. Give --target") }
            return session.console.line("backups are not set up, and the reminder is \(isOn ? "on" : "off")")
        }
        let kept = { (stack: String?) in
            BackupSettings.Period.allCases.map { ($0, settings.count(of: $0, for: stack)) }.filter { $1 > 0 }
                .map { "\($0)=\($1)" }.joined(separator: ", ")
        }
        let plans = (settings.stacks ?? [:]).sorted { $0.key < $1.key }.map { stack, plan in
            ["stack \(Terminal.harmless(stack))", (plan.schedule.map { "\($0), " } ?? "") + "keep \(kept(stack))"]
        }
        let rows: [[String]] = [
            ["target", settings.target?.url ?? ""],
            ["schedule", "\(settings.schedule ?? "") (\(settings.timeZone ?? ""))"],
            ["keep", kept(nil)], ["volumes", settings.needsLabel == true ? "labelled" : "all"],
            ["bandwidth", settings.target?.bandwidth.map { "\(ByteSize.decimal($0))/s" } ?? "no limit"],
            ["drills", settings.drillText], ["workers", workerText(settings)],
            ["next", listing.nextAt.map { "\($0)" } ?? "none, backups are off"],
        ]
        session.console.write(FieldList.text(rows + plans))
        session.console.warn(of: listing.targetWarnings)
    }

    private static func workerText(_ settings: BackupSettings) -> String {
        guard settings.target?.isFolder == false else { return "full" }
        return settings.isAppendOnly.map { $0 ? "append" : "full" }
            ?? "full, so each worker can delete all backups. Run 'clusterctl backup configure --workers append'"
    }

    static func settings(from arguments: Arguments) throws -> BackupSettings {
        let enables = arguments.flag("enable") || arguments.flag("take-over")
        guard !(enables && arguments.flag("disable")) else {
            throw arguments.usage("give --enable or --disable")
        }
        var settings = BackupSettings()
        settings.target = try BackupArguments.target(from: arguments)
        if let bandwidth = arguments.value("bandwidth") == "0" ? 0 : try arguments.bytes("bandwidth") {
            settings.target = settings.target ?? BackupTarget()
            settings.target?.bandwidth = bandwidth
        }
        (settings.schedule, settings.timeZone) = (arguments.value("schedule"), arguments.value("timezone"))
        for pair in arguments.values("keep").flatMap({ $0.split(byte: ",") }) {
            let (period, count) = String(pair).trimmed.cut(byte: "=")
            guard let count = count.flatMap({ Int($0) }) else {
                throw arguments.invalid("keep", String(pair), "such as daily=14")
            }
            settings.keep = (settings.keep ?? [:]).merging([String(period): count]) { $1 }
        }
        settings.needsLabel = try arguments.choice("volumes", of: ["all", "labelled"]).map { $0 == "labelled" }
        settings.hasWeeklyDrills = try arguments.choice("drills", of: ["weekly", "off"]).map { $0 == "weekly" }
        settings.isAppendOnly = try arguments.choice("workers", of: ["append", "full"]).map { $0 == "append" }
        settings.isEnabled = enables ? true : arguments.flag("disable") ? false : nil
        settings.hasReminder = try arguments.choice("reminder", of: ["on", "off"]).map { $0 == "on" }
        guard let stack = arguments.value("stack") else { return settings }
        let plan = BackupSettings.StackPlan(
            schedule: settings.schedule == "off" ? "" : settings.schedule, keep: settings.keep)
        settings.schedule = nil
        settings.keep = nil
        guard settings == BackupSettings(), plan != BackupSettings.StackPlan() else {
            throw arguments.usage("--stack needs --schedule or --keep, and takes no other option")
        }
        settings.stacks = [stack: plan]
        return settings
    }
}
