import HTTP
import Platform

/// What a path of `/v1/query` is about.
enum QueryPath {
    /// All prepared queries, or a new one.
    case all
    /// One of them, by its ID.
    case one(String)
    /// What the one of that name or ID finds.
    case execute(String)
    /// The one that answers that name, as it would be run.
    case explain(String)

    /// Nil for the path of something else.
    ///
    /// - Throws: `HTTPError` 400 for a broken escape.
    init?(_ path: String) throws(HTTPError) {
        guard Self.isOne(path) else { return nil }
        let rest = path.after(bytes: "/v1/query/").map { String($0) } ?? ""
        for (verb, make) in Self.verbs where rest.hasSuffix(verb) {
            self = make(try PercentCoding.decode(String(rest.dropLast(verb.count))))
            return
        }
        self = rest.isEmpty ? .all : .one(try PercentCoding.decode(rest))
    }

    private static let verbs: [(String, @Sendable (String) -> QueryPath)] = [
        ("/execute", { .execute($0) }), ("/explain", { .explain($0) }),
    ]

    static func isOne(_ path: String) -> Bool { path == "/v1/query" || path.hasPrefix(bytes: "/v1/query/") }

    /// Whether it can only be read.
    static func isRun(_ path: String) -> Bool {
        isOne(path) && verbs.contains { path.hasSuffix($0.0) }
    }
}
