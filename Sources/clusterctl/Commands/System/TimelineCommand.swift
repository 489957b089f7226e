import APIClient
import HTTP
import Model
import Platform

/// Prints the history of the cluster, a stack or a service.
enum TimelineCommand: Command {
    private static let kinds = TimelineEntry.Kind.allCases.map(\.rawValue)

    static let syntax = Syntax(
        path: ["timeline"], summary: "Show releases, restarts, moves, lost nodes, alerts and backups",
        options: [
            .value(
                "since", "WHEN", "Show only entries since a time, such as 24h (ago), 2026-11-23 or 2026-11-23T18:00"),
            .value("until", "WHEN", "Show only entries up to a time"),
            .value("stack", "STACK", "Show only the entries of this stack, and those of nodes"),
            .value("service", "SERVICE", "Show only the entries of this service, its stack's releases, and nodes"),
            .repeated("kind", "KIND", "Show only entries of this kind: \(kinds.joined(separator: ", "))"),
            .value(
                "limit", short: "n", "N", "Number of newest entries to show (default \(TimelineListing.defaultLimit))"),
        ],
        notes: [
            "The managers keep the entries for 30 days. Times are in UTC. A token sees only entries about objects that it may read."
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var query: [(String, String?)] = arguments.values("kind").map { ("kind", $0) }
        for name in ["since", "until"] {
            guard let text = arguments.value(name) else { continue }
            query.append((name, try LogQuery.unixTime(text, now: session.now, arguments, option: name)))
        }
        for name in ["stack", "service", "limit"] {
            if let text = arguments.value(name) { query.append((name, text)) }
        }
        let answer = try await session.engine.fetch(
            Fetched<TimelineListing>.self, ["cluster", "timeline"], query: query)
        let listing = listing(answer.value.entries, objects: answer.raw["Entries"]?.array ?? [])
        // Not cut to the width of the terminal, because the sentences end with their reasons.
        session.console.write(try listing.text(session.format))
        for warning in answer.value.warnings ?? [] { session.console.warn("Warning: \(Terminal.harmless(warning))") }
    }

    /// - Parameter objects: the same entries as they came.
    static func listing(_ entries: [TimelineEntry], objects: [JSONValue]) -> Listing {
        let rows = zip(entries, objects).map { entry, object in
            // `task failure` takes this ID.
            let task = entry.isOf(.restart, .outOfMemory) ? entry.taskID?.shortened : nil
            let cells = ["\(Timestamp(seconds: entry.time.seconds))", entry.kind, task ?? "", entry.text]
            return Listing.Row(cells: cells, object: object, id: entry.id)
        }
        return Listing(["TIME": "Time", "KIND": "Kind", "TASK": "Task", "EVENT": "Text"], rows: rows)
    }
}
