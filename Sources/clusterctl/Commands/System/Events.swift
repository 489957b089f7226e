import APIClient
import HTTP
import Platform

/// Prints what happens on a node.
enum Events: Command {
    private enum Limits {
        /// Bytes of one event.
        static let line = 1 << 20
    }

    static let syntax = Syntax(
        path: ["events"], summary: "Stream events of containers, images, volumes and networks on this node",
        options: [
            .repeated("filter", short: "f", "KEY=VALUE", "Only events that match, such as type=container or event=die"),
            .value(
                "since", "WHEN", "Begin with events since a time, such as 10m (ago), 2026-11-23 or 2026-11-23T18:00"),
            .value("until", "WHEN", "End at a time"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var query = arguments.filterQuery("filter")
        for name in ["since", "until"] {
            guard let text = arguments.value(name) else { continue }
            query.append((name, try LogQuery.unixTime(text, now: session.now, arguments, option: name)))
        }
        let response = try await session.engine.open(.get, ["events"], query: query)
        var lines = LineSplitter()
        for try await piece in response.body {
            for line in lines.feed(piece) where !line.isEmpty {
                try show(HTTPJSON.decode(JSONValue.self, from: Array(line)), session)
            }
            guard lines.rest.count <= Limits.line else { throw Failure("the daemon sent an event that is too long") }
        }
    }

    private static func show(_ event: JSONValue, _ session: Session) throws {
        switch session.format {
        case .table: session.console.line(text(event))
        case .json: session.console.line(event.compact)
        case .template(let template): session.console.line(try template.line(streaming: event))
        }
    }

    /// `2026-11-23T18:00:00.000000000Z container start 4f6a... (image=web:1, name=web)`, as docker prints it.
    static func text(_ event: JSONValue) -> String {
        let nanoseconds = event["timeNano"]?.integer ?? (event["time"]?.integer ?? 0) &* 1_000_000_000
        let time = Timestamp(
            seconds: nanoseconds / 1_000_000_000, nanoseconds: Int32(max(0, nanoseconds % 1_000_000_000)))
        var attributes: [String] = []
        if case .object(let members)? = event["Actor"]?["Attributes"] {
            attributes = members.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value.plain)" }
        }
        let words = [
            time.fixedWidth, event["Type"]?.text ?? "", event["Action"]?.text ?? "", event["Actor"]?["ID"]?.text ?? "",
        ]
        let end = attributes.isEmpty ? "" : " (\(attributes.joined(separator: ", ")))"
        return Terminal.harmless(words.joined(separator: " ") + end)
    }
}
