import APIClient
import HTTP

/// Deletes keys.
enum KeyValueRemove: Command {
    static let syntax = Syntax(
        path: ["kv", "rm"], summary: "Delete keys",
        positionals: [.init("KEY", "Key, or with --recurse a prefix", .many)],
        options: [
            .flag("recurse", "Delete all keys that begin with KEY"),
            .value("cas", "INDEX", "Delete the key only if its ModifyIndex is INDEX"),
        ],
        notes: ["Deleting a key that does not exist succeeds. If the condition of '--cas' fails, the exit status is 1."]
    )

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let condition = arguments.value("cas")
        if arguments.flag("recurse"), condition != nil {
            throw arguments.usage("--recurse and --cas cannot be used together")
        }
        if let condition, UInt64(condition) == nil {
            throw arguments.invalid("cas", condition, "a whole number 0 or more")
        }
        var query: [(String, String?)] = arguments.flag("recurse") ? [("recurse", nil)] : []
        if let condition { query.append(("cas", condition)) }
        try await session.forEach(arguments.positionals) { [query] key in
            guard try await session.keyValueStore.change(.delete, key, query) else {
                throw Failure("the ModifyIndex of \(key) is not \(condition ?? ""). Nothing was deleted")
            }
            session.console.line(key)
        }
    }
}
