import APIClient
import HTTP
import Platform

/// Runs several operations on keys as one transaction.
enum KeyValueTransaction: Command {
    /// Largest body that the daemon accepts.
    private static let bodyLimit = 1 << 20

    static let syntax = Syntax(
        path: ["kv", "txn"], summary: "Run several operations on keys as one transaction",
        positionals: [
            .init("FILE", "File with the operations as JSON, or - for standard input (default -)", .optional)
        ],
        notes: [
            """
            The JSON is a list of operations with values in base64:
                [{"KV": {"Verb": "set", "Key": "a", "Value": "aGVsbG8="}},
                 {"KV": {"Verb": "delete", "Key": "b"}}]
            Verbs are set, cas, lock, unlock, get, get-or-empty, get-tree, check-index, check-session, check-not-exists,
            delete, delete-tree and delete-cas.
            """,
            "If one operation fails, nothing is changed and the exit status is 1.",
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let body = try await Upload(path: arguments.positionals.first ?? "-").body(progress: nil)
            .collect(upTo: bodyLimit)
        let response = try await session.engine.open(
            .put, ["txn"], headers: ["Content-Type": "application/json"], body: HTTPBody(body), api: KeyValueStore.api,
            accepting: [409])
        let answer = try await response.decode(JSONValue.self)
        if let errors = answer["Errors"]?.array, !errors.isEmpty {
            let words = errors.map { error in
                "operation \(error["OpIndex"]?.integer ?? 0): \(Terminal.harmless(error["What"]?.text ?? ""))"
            }
            throw Failure("nothing was changed\n" + words.joined(separator: "\n"))
        }
        let results = (answer["Results"]?.array ?? []).compactMap { $0["KV"] }
        try session.show(KeyValueList.listing(results.compactMap(KeyValueStore.Entry.init)))
    }
}
