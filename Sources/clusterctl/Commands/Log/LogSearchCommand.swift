import APIClient
import DockerAPI
import HTTP
import Model
import Platform

/// Searches the logs that the nodes keep.
enum LogSearchCommand: Command {
    private static let longestLine = 8 << 20

    static let syntax = Syntax(
        path: ["log", "search"],
        summary: "Search the logs stored on all nodes, including those of removed tasks and services",
        positionals: [.init("TEXT", "Text that a line must contain (default: all lines match)", .optional)],
        options: [
            .value("stack", "STACK", "Search only this stack"),
            .repeated("service", "SERVICE", "Search only these services, by name or ID"),
            .value("task", "ID", "Search only this task"),
            .value(
                "since", "WHEN", "Search only lines since a time, such as 12h (ago), 2026-11-23 or 2026-11-23T18:00"),
            .value("until", "WHEN", "Search only lines before a time"),
            .flag("regex", short: "E", "TEXT is a regular expression in the syntax of Perl"),
            .flag("ignore-case", short: "i", "Ignore case"),
            .repeated(
                "field", "NAME=VALUE",
                "Find only JSON lines with this field, such as level=error or http.status=500"),
            .value("around", short: "C", "N", "Also show this many lines of the same task before and after each match"),
            .flag("reverse", short: "r", "Show the newest lines first"),
            .value("limit", short: "n", "N", "Stop after this many matches"),
            .flag("routes", "Search the access logs of routes instead of the output of tasks"),
            .value("name", "HOST", "Find only requests for this host name. Implies --routes"),
            .value("status", "STATUS", "Find only requests with a status such as 502 or 5xx. Implies --routes"),
            .value("slower-than", "DURATION", "Find only requests that took longer, such as 500ms. Implies --routes"),
        ],
        notes: [
            "Lines are merged by time. A match has '|' before its text, and a line of context '-'. With --format json each line is one JSON object.",
            "For requests, TEXT is matched against 'CLIENT METHOD HOST/PATH'. --field and --task do not apply to them.",
            "Nodes that did not respond are named at the end. The command then exits with status 1.",
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let query = try query(arguments, now: session.now)
        var (rest, warnings, hasLines) = ([UInt8](), [String](), false)
        for try await piece in try await session.engine.open(.get, ["cluster", "logs"], query: query).body {
            var lines = (rest + piece).split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
            rest = Array(lines.removeLast())
            guard rest.count <= longestLine else { throw Failure("the daemon's response is not a log") }
            var output: [UInt8] = []
            for line in lines {
                if line.starts(with: #"{"Warning":"#.utf8) {
                    warnings += try JSON.decode([String: String].self, from: Array(line)).values
                    continue
                }
                hasLines = true
                switch session.format {
                case .json: output += line + [UInt8(ascii: "\n")]
                case .template(let template):
                    session.console.line(
                        try template.line(streaming: HTTPJSON.decode(JSONValue.self, from: Array(line))))
                case .table: output += (text(of: try JSON.decode(FoundLine.self, from: Array(line))) + "\n").utf8
                }
            }
            if !output.isEmpty { session.console.write(output, to: .output) }
        }
        guard warnings.isEmpty else { throw Failure("the result is incomplete: " + warnings.joined(separator: "; ")) }
        guard !hasLines else { return }
        session.console.write(
            Array("No stored log line matches.\(try await hint(for: query, session))\n".utf8), to: .error)
    }

    /// A name with a typing error must not look like a night without errors.
    private static func hint(for query: [(String, String?)], _ session: Session) async throws -> String {
        let names = query.filter { ["stack", "service", "task"].contains($0.0) }
        guard !names.isEmpty else { return "" }
        let any = try await session.engine.open(
            .get, ["cluster", "logs"], query: names + query.filter { $0.0 == "of" } + [("limit", "1")])
        guard try await any.body.collect(upTo: longestLine).isEmpty else { return "" }
        return
            " No logs are stored for \(names.map { "--\($0.0) \($0.1 ?? "")" }.joined(separator: " ")). Check the name."
    }

    private static func query(_ arguments: Arguments, now: Timestamp) throws -> [(String, String?)] {
        var query: [(String, String?)] = arguments.positionals.map { ("text", $0) }
        for name in ["regex", "ignore-case", "reverse"] where arguments.flag(name) { query.append((name, "1")) }
        for name in ["stack", "task", "status"] { if let value = arguments.value(name) { query.append((name, value)) } }
        for name in ["service", "field"] { query += arguments.values(name).map { (name, $0) } }
        for name in ["since", "until"] {
            if let text = arguments.value(name) {
                query.append((name, try LogQuery.unixTime(text, now: now, arguments, option: name)))
            }
        }
        if let lines = try arguments.integer("around", in: 0...LogSearch.contextLimit) {
            query.append(("context", "\(lines)"))
        }
        if let hits = try arguments.integer("limit", in: 1...1_000_000_000) { query.append(("limit", "\(hits)")) }
        if let host = arguments.value("name") { query.append(("host", host)) }
        if let nanoseconds = try arguments.nanoseconds("slower-than") {
            query.append(("slower", "\(nanoseconds / 1_000_000)"))
        }
        if arguments.flag("routes") || query.contains(where: { ["host", "status", "slower"].contains($0.0) }) {
            query.append(("of", "routes"))
        }
        return query
    }

    static func text(of line: FoundLine) -> String {
        let isContext = line.isContext == true
        if let request = line.request { return (isContext ? "- " : "") + RouteLogs.text(of: request) }
        let source = "\(line.task ?? line.service).\((line.taskID ?? "").shortened)@\(line.node)"
        let text = "\(line.time.fixedWidth.prefix(23))Z \(source) \(isContext ? "-" : "|") \(line.text ?? "")"
        return text.split(byte: "\t", omittingEmptySubsequences: false).map { Terminal.harmless(String($0)) }.joined(
            separator: "\t")
    }
}
