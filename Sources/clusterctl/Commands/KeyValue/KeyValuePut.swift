import APIClient
import HTTP

/// Sets a key.
enum KeyValuePut: Command {
    static let syntax = Syntax(
        path: ["kv", "put"], summary: "Set a key",
        positionals: [.init("KEY", "Key"), .init("VALUE", "Value, unless --input is used", .optional)],
        options: [
            .value("input", short: "i", "FILE", "Read the value from a file, or - for standard input"),
            .value("cas", "INDEX", "Set the key only if its ModifyIndex is INDEX; 0 means only if it does not exist"),
            .value("flags", "NUMBER", "Number to store with the key, for use by applications"),
            .value("acquire", "SESSION", "Lock the key for a session. Fails if another session holds it"),
            .value("release", "SESSION", "Unlock the key. Fails if the session does not hold it"),
        ],
        notes: [
            "If the condition of '--cas', '--acquire' or '--release' fails, nothing is changed and the exit status is 1."
        ],
        examples: [
            .init("clusterctl kv put shop/colour blue --cas 0", "Create a key, unless it exists"),
            .init("clusterctl kv put shop/offset -- -1", "Set a value that begins with a dash"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let key = arguments.positionals[0]
        let conditions = ["cas", "acquire", "release"].filter { arguments.value($0) != nil }
        guard conditions.count <= 1 else {
            throw arguments.usage(
                conditions.map { "--" + $0 }.joined(separator: " and ") + " cannot be used together")
        }
        var query: [(String, String?)] = []
        for name in conditions + ["flags"] {
            guard let text = arguments.value(name) else { continue }
            if name == "cas" || name == "flags", UInt64(text) == nil {
                throw arguments.invalid(name, text, "a whole number 0 or more")
            }
            query.append((name, text))
        }
        guard try await session.keyValueStore.change(.put, key, query, body: try body(arguments, session)) else {
            throw refused(key, conditions.first, arguments)
        }
        session.console.line(key)
    }

    private static func body(_ arguments: Arguments, _ session: Session) throws -> HTTPBody {
        let value = arguments.positionals.dropFirst().first
        switch (value, arguments.value("input")) {
        case (let value?, nil): return HTTPBody(value)
        case (nil, let path?): return try Upload(path: path).body(progress: nil)
        case (nil, nil): throw arguments.usage("missing argument VALUE. Use '' for an empty value")
        case (_?, _?): throw arguments.usage("VALUE and --input cannot be used together")
        }
    }

    private static func refused(_ key: String, _ condition: String?, _ arguments: Arguments) -> Failure {
        switch condition {
        case "cas" where arguments.value("cas") == "0":
            Failure("\(key) already exists. Nothing was changed")
        case "cas":
            Failure(
                "the ModifyIndex of \(key) is not \(arguments.value("cas") ?? ""). Nothing was changed",
                hint: "Run 'clusterctl kv get \(key) --format json' to see its current value and ModifyIndex.")
        case "acquire":
            Failure(
                "\(key) is locked by another session, or the lock delay of the last one is not over. Nothing was changed"
            )
        case "release": Failure("\(key) is not locked by this session. Nothing was changed")
        default: Failure("\(key) was not changed")
        }
    }
}
