import APIClient
import HTTP
import Model
import Platform

/// Adds a silence, or lists the silences.
enum AlertSilenceCommand: Command {
    private static let defaultSeconds: Int64 = 2 * 3_600

    static let syntax = Syntax(
        path: ["alert", "silence"], summary: "Silence alerts for a period, or list the silences",
        positionals: [
            .init("MATCH", "ID or kind of an alert, name of a node, service, volume or stack, or * for all", .optional)
        ],
        options: [
            .value("for", "DURATION", "How long the silence lasts (default 2h)"),
            .value("comment", "TEXT", "Reason, shown in the list of silences"),
        ],
        notes: [
            "Silenced alerts stay in the list. An alert that is still active when its silence expires is sent then."
        ],
        examples: [
            .init("clusterctl alert silence host3 --for 4h --comment 'new disk'", "Silence a node during maintenance")
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let path = ["cluster", "alerts", "silences"]
        guard let match = arguments.positionals.first else {
            guard !arguments.flag("for"), !arguments.flag("comment") else { throw arguments.usage("MATCH is missing") }
            let rows = try await session.engine.fetch([Fetched<AlertSilence>].self, path).map { row in
                let cells = [row.value.match, "\(row.value.until)", row.value.comment ?? ""]
                return Listing.Row(cells: cells, object: row.raw, id: row.value.match)
            }
            return try session.show(Listing(["MATCH": "Match", "UNTIL": "Until", "COMMENT": "Comment"], rows: rows))
        }
        let request = AlertSilence.Request(
            match: match, seconds: try arguments.nanoseconds("for").map { $0 / 1_000_000_000 } ?? defaultSeconds,
            comment: arguments.value("comment"))
        let silence = try await session.engine.fetch(AlertSilence.self, path, method: .post, json: request)
        let count = try await session.alerts().count { silence.matches($0.value) }
        session.console.line("\(match) is silenced until \(silence.until), and matches \(count) of the current alerts")
    }
}
