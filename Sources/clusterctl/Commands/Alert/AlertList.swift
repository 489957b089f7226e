import APIClient
import HTTP
import Model
import Platform

/// Lists what needs a person.
enum AlertList: Command {
    static let syntax = Syntax(
        path: ["alert", "ls"], summary: "List the problems that need attention",
        options: [.flag("quiet", short: "q", "Print only IDs")],
        notes: ["The list is empty when all is well. A token sees only alerts about objects that it may read."])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let rows = try await session.alerts().map { row in
            let alert = row.value
            let cells = [
                alert.id, alert.severity.rawValue + (alert.silencedUntil == nil ? "" : " (silenced)"), alert.kind,
                alert.object.name, DurationText.ago(alert.since, now: session.now), alert.text,
            ]
            return Listing.Row(cells: cells, object: row.raw, id: alert.id)
        }
        let columns: KeyValuePairs = [
            "ID": "ID", "SEVERITY": "Severity", "KIND": "Kind", "OBJECT": "Name", "SINCE": "Since",
            "MESSAGE": "Message",
        ]
        let listing = Listing(columns, rows: rows)
        // Not cut to the width of the terminal, because the messages end with the command that helps.
        session.console.write(arguments.flag("quiet") ? listing.ids : try listing.text(session.format))
    }
}

extension Session {
    /// The alerts about the objects that the caller may read.
    func alerts() async throws -> [Fetched<Alert>] {
        try await engine.fetch([Fetched<Alert>].self, ["cluster", "alerts"])
    }
}
