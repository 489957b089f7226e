/// How results are printed.
enum OutputFormat: Sendable {
    case table
    case json
    case template(OutputTemplate)

    /// - Throws: `UsageError` for a word that is no format and no template.
    init(_ text: String?) throws(UsageError) {
        switch text {
        case nil, "table": self = .table
        case "json": self = .json
        case let text?:
            guard text.contains("{{") else {
                throw UsageError("--format must be table, json or a template such as '{{.ID}}', not '\(text)'")
            }
            self = .template(try OutputTemplate(text))
        }
    }
}
