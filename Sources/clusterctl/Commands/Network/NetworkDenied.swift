import APIClient
import Model
import NetworkPolicy
import Platform

/// Lists the connections that no rule allows.
enum NetworkDenied: Command {
    static let syntax = Syntax(
        path: ["network", "denied"], summary: "List the connections that policies have denied or recorded",
        options: [
            .value("service", "SERVICE", "Only connections of this service"),
            .value("stack", "STACK", "Only connections of this stack"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let report = try await report(
            ["service", "stack"].compactMap { name in arguments.value(name).map { (name, $0) } }, in: session)
        let rows = zip(report.value.connections, report.raw["Connections"]?.array ?? []).map { connection, raw in
            Listing.Row(
                cells: [
                    connection.client, connection.server, connection.port?.description ?? "-",
                    connection.isDenied ? "denied" : "recorded",
                    "\(connection.count)", DurationText.ago(connection.lastSeen, now: session.now),
                ], object: raw, id: connection.client)
        }
        try session.show(
            Listing(
                [
                    "FROM": "From", "TO": "To", "PORT": "Port", "RESULT": "Result", "COUNT": "Count",
                    "LAST SEEN": "LastSeen",
                ], rows: rows))
    }

    /// Warns if the report is incomplete.
    static func report(_ query: [(String, String?)], in session: Session) async throws -> Fetched<UnlistedReport> {
        let report = try await session.engine.fetch(
            Fetched<UnlistedReport>.self, ["cluster", "network", "unlisted"], query: query)
        let missing = report.value.missingNodes
        if missing > 0 {
            session.console.warn(
                "The connections of \(missing == 1 ? "1 node" : "\(missing) nodes") are missing. See 'clusterctl node ls'."
            )
        }
        return report
    }
}
