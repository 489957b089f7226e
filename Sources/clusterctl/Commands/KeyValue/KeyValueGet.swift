import APIClient
import HTTP
import Platform

/// Prints the value of a key.
enum KeyValueGet: Command {
    static let syntax = Syntax(
        path: ["kv", "get"], summary: "Print the value of a key",
        positionals: [.init("KEY", "Key")],
        options: [.flag("raw", "Print the value without a trailing newline")] + KeyValueStore.consistency,
        notes: [
            "'--format json' shows the whole entry. Templates can use '{{.ModifyIndex}}', '{{.LockIndex}}', '{{.Session}}' and "
                + "'{{.Flags}}'."
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let key = arguments.positionals[0]
        let entries: [KeyValueStore.Entry]
        do {
            entries = try await session.keyValueStore.entries(key, try KeyValueStore.consistency(arguments))
        } catch let error as EngineError where error.isNotFound {
            throw Failure("no such key: \(key)", hint: "Run 'clusterctl kv ls' to list keys.")
        }
        guard let entry = entries.first else { throw Failure("no such key: \(key)") }
        if arguments.flag("raw") {
            session.console.write(entry.value, to: .output)
        } else if case .table = session.format {
            session.console.write(entry.value + [UInt8(ascii: "\n")], to: .output)
        } else if case .template = session.format {
            // The fields of a list exist even if the response lacks them: a key that is not locked has an empty Session.
            try session.show(KeyValueList.listing([entry]))
        } else {
            try session.show([entry.raw])
        }
    }
}

extension Session {
    var keyValueStore: KeyValueStore { KeyValueStore(engine: engine) }
}
