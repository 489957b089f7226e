import APIClient
import HTTP
import Model
import Platform

/// Proves that stacks start on their backups.
enum BackupDrill: Command {
    private static let interval: Duration = .milliseconds(250)

    static let syntax = Syntax(
        path: ["backup", "drill"],
        summary: "Run a restore test: restore a stack into an isolated copy, check that it starts, and remove it",
        positionals: [.init("STACK", "Name of the stack (default all that have data, one at a time)", .optional)],
        options: [
            BackupArguments.backup, .flag("detach", short: "d", "Do not wait"),
            .flag("cancel", "Cancel running drills"),
        ],
        notes: [
            "The services with data must become healthy, or run for 30 s if they have no health check.",
            "The command in a service's label \(Label.backupCheck) must succeed too.",
            "The drill continues if this command is interrupted. 'backup ls' shows its result.",
        ],
        examples: [.init("clusterctl backup drill shop", "Test the latest backup of a stack")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let stack = arguments.positionals.first
        guard !arguments.flag("cancel") else { return try await cancel(stack, in: session) }
        let begun = try await begin("drills", DrillRequest(stack: stack, backupID: arguments.value("backup")), session)
        guard !arguments.flag("detach") else { return session.console.line(begun.map(\.id).joined(separator: "\n")) }
        var failures: [String] = []
        for drill in begun {
            let ended = try await wait(for: drill, in: session)
            if let failure = ended.failure {
                failures.append("the drill of \(ended.stack) \(failure)")
            } else {
                session.console.line("\(ended.stack): \(ended.status), \(ended.restoreText)")
            }
            for note in ended.notes { session.console.line("  \(Terminal.harmless(note))") }
        }
        guard failures.isEmpty else { throw Failure(failures.joined(separator: "\n")) }
    }

    /// - Parameter route: below `/cluster`.
    static func begin(_ route: String, _ request: DrillRequest, _ session: Session) async throws -> [DrillSummary] {
        try await session.engine.fetch([DrillSummary].self, ["cluster", route], method: .post, json: request)
    }

    /// Follows a drill to its end, and shows its progress.
    static func wait(for begun: DrillSummary, in session: Session) async throws -> DrillSummary {
        let progress = session.console.progress()
        defer { progress?.clear() }
        var drill = begun
        guard drill.phase != .ended else { return drill }
        try await session.wait(every: interval, pausesFirst: true) {
            guard let present = try await session.drills().first(where: { $0.id == begun.id }) else {
                throw Failure("the drill of \(begun.stack) is gone")
            }
            drill = present
            progress?.show(["\(drill.keptName ?? drill.stack): \(drill.phase.rawValue)"])
            return drill.phase == .ended
        } onTransientError: {
            progress?.show(["no manager responds. The next leader continues the drill"])
        }
        return drill
    }

    static func cancel(_ stack: String?, in session: Session) async throws {
        let open = try await session.drills().filter {
            $0.result == nil && ($0.keptName == nil && stack == nil || $0.keptName ?? $0.stack == stack)
        }
        guard !open.isEmpty else { throw Failure("no drill\(stack.map { " of \($0)" } ?? "") is under way") }
        for drill in open.reversed() {
            try await session.engine.call(.delete, ["cluster", "drills", drill.id])
            session.console.line("the drill of \(drill.keptName ?? drill.stack) is cancelled")
        }
    }

    /// Prints the last drill of each stack below the table of backups, and asks for a choice if none was made.
    static func list(after listing: BackupListing, in session: Session) async throws {
        // The caller may lack the permission to read drills.
        guard case .table = session.format, let all = try? await session.drills() else { return }
        let drills = all.filter { $0.keptName == nil }
        let shown = drills.filter { drill in
            drill.result == nil
                || drill == drills.last { $0.stack == drill.stack && $0.result != nil && $0.result != .cancelled }
        }
        let rows = try shown.sorted { $0.stack < $1.stack }.map { drill in
            let cells = [
                drill.stack, "\(Timestamp(seconds: drill.time.seconds))", drill.backupID ?? "", drill.status,
                drill.restoreSeconds.map { DurationText.seconds(.seconds($0)) } ?? "",
                Terminal.harmless(drill.reason ?? drill.notes.joined(separator: "; ")),
            ]
            return Listing.Row(
                cells: cells, object: try HTTPJSON.decode(JSONValue.self, from: JSON.encode(drill)), id: drill.id)
        }
        let columns: KeyValuePairs = [
            "STACK": "Stack", "LAST DRILL": "Time", "BACKUP": "BackupID", "RESULT": "Result",
            "RESTORE": "RestoreSeconds", "NOTES": "Notes",
        ]
        if !rows.isEmpty {
            session.console.line("")
            try session.show(Listing(columns, rows: rows))
        }
        if listing.settings?.hasWeeklyDrills == nil {
            session.console.warn("Drills are \(BackupSettings.drillQuestion)")
        }
    }
}

extension Session {
    /// Oldest first.
    func drills() async throws -> [DrillSummary] { try await engine.fetch([DrillSummary].self, ["cluster", "drills"]) }
}

extension BackupSettings {
    static let drillQuestion =
        "not set up. Test the backups each week with 'clusterctl backup configure --drills weekly'"

    /// The setting of drills, for people. Settings from before drills existed ask for a choice.
    var drillText: String { hasWeeklyDrills.map { $0 ? "weekly" : "off" } ?? Self.drillQuestion }
}

extension DrillSummary {
    /// Its result, or until then its phase.
    var status: String { result?.rawValue ?? phase.rawValue }

    /// The end of a sentence about a drill that has not passed; nil if it has.
    var failure: String? {
        guard result == .failed || result == .cancelled else { return nil }
        return (result == .failed ? "has failed" : "was cancelled")
            + (reason.map { ": \(Terminal.harmless($0))" } ?? "")
    }

    var restoreText: String {
        "\(ByteSize.decimal(size ?? 0)) of the backup \(backupID ?? "") restored in \(DurationText.seconds(.seconds(restoreSeconds ?? 0)))"
    }
}
