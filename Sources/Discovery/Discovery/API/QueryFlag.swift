import HTTP

/// Flags with a value, as Go reads them: `1`, `t`, `true`, `0`, `f`, `false`.
enum QueryFlag {
    /// Nil if it is none.
    static func parse(_ text: String) -> Bool? {
        switch text {
        case "1", "t", "T", "true", "TRUE", "True": true
        case "0", "f", "F", "false", "FALSE", "False": false
        default: nil
        }
    }

    /// Whether a flag of the query is set: also by its name alone.
    ///
    /// - Throws: `HTTPError` 400.
    static func isSet(_ name: String, in query: HTTPQuery) throws(HTTPError) -> Bool {
        guard let text = query[name], !text.isEmpty else { return query.contains(name) }
        guard let flag = parse(text) else { throw HTTPError(.badRequest, "Invalid value for ?\(name)") }
        return flag
    }
}
