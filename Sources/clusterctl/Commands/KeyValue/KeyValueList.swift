import APIClient
import HTTP
import Platform

/// Lists keys.
enum KeyValueList: Command {
    static let syntax = Syntax(
        path: ["kv", "ls"], summary: "List keys",
        positionals: [.init("PREFIX", "List only keys that begin with it", .optional)],
        options: [
            .flag("quiet", short: "q", "Print only names"),
            .value(
                "separator", "TEXT",
                "Shorten keys after the first TEXT that follows PREFIX, to list them like directories"),
        ] + KeyValueStore.consistency)

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let prefix = arguments.positionals.first ?? ""
        let mode = try KeyValueStore.consistency(arguments)
        let separator = arguments.value("separator")
        if separator != nil || arguments.flag("quiet") {
            let query = separator.map { [("separator", Optional($0))] } ?? []
            let keys = try await session.keyValueStore.keys(prefix, query + mode)
            if arguments.flag("quiet") {
                for key in keys { session.console.line(Terminal.harmless(key)) }
                return
            }
            return try session.show(
                Listing(
                    ["KEY": "Key"],
                    rows: keys.map { .init(cells: [Terminal.harmless($0)], object: .string($0), id: $0) }))
        }
        do {
            try session.show(listing(try await session.keyValueStore.entries(prefix, [("recurse", nil)] + mode)))
        } catch let error as EngineError where error.isNotFound {
            try session.show(listing([]))
        }
    }

    static func listing(_ entries: [KeyValueStore.Entry]) -> Listing {
        Listing(
            ["KEY": "Key", "SIZE": "Size", "INDEX": "ModifyIndex", "HELD BY": "Session"],
            rows: entries.map { entry in
                .init(
                    cells: [
                        Terminal.harmless(entry.key), ByteSize.decimal(Int64(entry.value.count)), "\(entry.modify)",
                        Terminal.harmless(entry.session ?? ""),
                    ], object: entry.raw, id: entry.key)
            })
    }
}
