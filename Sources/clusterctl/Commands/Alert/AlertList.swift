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
        guard let alerts = try await session.alerts() else {
            throw Failure(
                "the managers do not support alerts", hint: "Upgrade clusterd on them, or run 'clusterctl status'.")
        }
        let rows = alerts.map { row in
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
    /// The cluster's alerts; nil if the managers are of a version without them.
    func alerts() async throws -> [Fetched<Alert>]? {
        do {
            return try await engine.fetch([Fetched<Alert>].self, ["cluster", "alerts"])
        } catch let error as EngineError where error.isNotFound || error.status == 403 {
            // Such managers refuse a path that they do not know to all but administrators.
            return nil
        }
    }
}
