import APIClient
import HTTP
import Model
import Platform

/// Shows the access log of all proxies.
enum RouteLogs: Command {
    private static let longestLine = 1 << 20

    static let syntax = Syntax(
        path: ["route", "logs"], summary: "Show the access logs of the reverse proxy from all nodes",
        positionals: [.init("SERVICE", "Show only the requests of these services", .any)],
        options: [
            .flag("follow", short: "f", "Keep printing new requests"),
            .value("tail", short: "n", "N", "Number of past requests to show, at most 10000 (default 100)"),
            .value("name", "HOST", "Show only the requests for this host name"),
        ],
        notes: [
            "Each line has the time, the proxy's node, the client, the request, the status, the size and "
                + "duration of the response, and the task. With --format json it is one JSON object."
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var query: [(String, String?)] = arguments.positionals.map { ("service", $0) }
        if let tail = try arguments.integer("tail", in: 0...10_000) { query.append(("tail", "\(tail)")) }
        if let host = arguments.value("name") { query.append(("host", host)) }
        if arguments.flag("follow") { query.append(("follow", "1")) }
        var rest: [UInt8] = []
        for try await piece in try await session.engine.open(.get, ["cluster", "routes", "logs"], query: query).body {
            var lines = (rest + piece).split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
            rest = Array(lines.removeLast())
            guard rest.count <= longestLine else { throw Failure("the daemon's response is not an access log") }
            for line in lines { try show(Array(line), session) }
        }
    }

    private static func show(_ line: [UInt8], _ session: Session) throws {
        let object = try HTTPJSON.decode(JSONValue.self, from: line)
        if let warning = object["Warning"]?.text { return session.console.warn(of: [warning]) }
        switch session.format {
        case .json: session.console.line(String(decoding: line, as: UTF8.self))
        case .template(let template): session.console.line(try template.line(streaming: object))
        case .table: session.console.line(text(of: try HTTPJSON.decode(RequestRecord.self, from: line)))
        }
    }

    static func text(of record: RequestRecord) -> String {
        let fields = [
            "\(record.time.fixedWidth.prefix(23))Z", record.node, record.client, record.method,
            record.host + record.path,
            record.status.map(String.init) ?? "-", "\(record.bytes)B", "\(record.milliseconds)ms",
            record.task ?? (record.service.isEmpty ? "-" : record.service),
        ]
        return Terminal.harmless(fields.joined(separator: " ") + (record.cause.map { " (\($0))" } ?? ""))
    }
}
