import APIClient
import HTTP
import Platform

/// Prints changes of keys as they happen.
enum KeyValueWatch: Command {
    /// Bytes of one line: the changes of one transaction.
    private static let lineLimit = 256 << 20
    /// Characters of a value in a line that a person reads.
    private static let valueLength = 200

    static let syntax = Syntax(
        path: ["kv", "watch"], summary: "Print changes of keys as they happen",
        positionals: [.init("KEY", "Key, or with --recurse a prefix", .optional)],
        options: [
            .flag("recurse", "Watch all keys that begin with KEY, or all keys if it is left out"),
            .value("revision", "REVISION", "Start with the changes of this revision (default: only new changes)"),
            .value("count", "NUMBER", "Exit after this number of changes"),
        ],
        notes: [
            "Each line has the revision, 'set' or 'delete', the key and the value. Changes are printed in order, each once. With "
                + "'--format json' each line is one transaction.",
            "To continue after an interruption, use '--revision' with the last revision plus one. If the cluster no longer has "
                + "these changes, the command fails with 'compacted'.",
        ],
        examples: [.init("clusterctl kv watch shop/ --recurse", "Watch all keys that begin with shop/")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let key = arguments.positionals.first ?? ""
        let isRecursive = arguments.flag("recurse")
        guard isRecursive || !key.isEmpty else {
            throw arguments.usage("missing argument KEY. Use --recurse to watch all keys")
        }
        var query: [(String, String?)] = isRecursive ? [("recurse", nil)] : []
        let revision = try arguments.integer("revision", in: 1...Int.max)
        if let revision { query.append(("revision", "\(revision)")) }
        var left = try arguments.integer("count", in: 1...Int.max) ?? .max
        let response = try await session.keyValueStore.watch(key, query)
        if let revision, let present = response.headers["X-Consul-Index"].flatMap({ Int($0) }), revision > present + 1 {
            session.console.warn(
                "The cluster is at revision \(present). Changes are shown from revision \(revision) on, not before.")
        }
        var lines = LineSplitter()
        for try await piece in response.body {
            guard lines.rest.count + piece.count <= lineLimit else {
                throw Failure("the response of the daemon has a line of more than \(lineLimit) bytes")
            }
            for line in lines.feed(piece) {
                try show(Array(line), &left, session)
                if left == 0 { return }
            }
        }
        throw Failure(
            "the daemon closed the connection", hint: "Run the command again. --revision sets where to continue.")
    }

    private static func show(_ line: [UInt8], _ left: inout Int, _ session: Session) throws {
        let event = try HTTPJSON.decode(JSONValue.self, from: line)
        if let message = event["Error"]?.text { throw Failure(Terminal.harmless(message)) }
        guard let changes = event["Changes"]?.array, !changes.isEmpty else { return }
        switch session.format {
        case .table:
            for change in changes.prefix(left) {
                session.console.line(text(event["Revision"]?.integer ?? 0, change))
            }
        case .json: session.console.line(event.compact)
        case .template(let template): session.console.line(try template.line(streaming: event))
        }
        left -= min(left, changes.count)
    }

    static func text(_ revision: Int64, _ change: JSONValue) -> String {
        let kind = change["Type"]?.text ?? ""
        let entry = change["KV"].flatMap(KeyValueStore.Entry.init)
        let words = "\(revision) \(kind) \(Terminal.harmless(entry?.key ?? ""))"
        guard kind == "set", let entry else { return words }
        let value = Terminal.harmless(String(decoding: entry.value.prefix(4 * valueLength), as: UTF8.self))
        let holder = entry.session.map { " (held by \(Terminal.harmless($0)))" } ?? ""
        return words + holder + " " + value.prefix(valueLength)
    }
}
