import Platform
import TOML

/// The values that a template accepts for one variable: a table `allowed.NAME` of its `template.toml`.
struct AllowedValues {
    private enum Limits {
        static let patterns = 100
        static let patternBytes = 200
    }

    let variable: String
    /// Completes the sentence "the variable NAME must be".
    let description: String
    private var patterns: [Glob]?
    private var minimumBytes: Int64?

    init(of variable: String, _ table: TOMLValue) throws(ComposeError) {
        let invalid = { (reason: String) in TemplateSettings.error("allowed.\(variable.prefix(80)) \(reason)") }
        guard let description = table["description"]?.text else { throw invalid("needs a description") }
        self.variable = variable
        self.description = description
        for (key, value) in table.table ?? [] where key != "description" {
            switch key {
            case "values":
                let texts = (value.array ?? []).compactMap(\.text).filter { $0.utf8.count <= Limits.patternBytes }
                let globs = texts.compactMap { Glob($0.utf8) }
                guard globs.count == value.array?.count, (1...Limits.patterns).contains(globs.count) else {
                    throw invalid(
                        "needs 1 to \(Limits.patterns) patterns of up to \(Limits.patternBytes) bytes as values")
                }
                patterns = globs
            case "min_size":
                minimumBytes = value.text.flatMap(Quantity.bytes)
                guard minimumBytes != nil else { throw invalid("needs a size such as 256m as min_size") }
            default: throw invalid("has the unknown key '\(key.prefix(80))'")
            }
        }
    }

    func contains(_ value: String) -> Bool {
        if let minimumBytes, Quantity.bytes(value) ?? -1 < minimumBytes { return false }
        return patterns?.contains { $0.matches(bytes: Array(value.utf8)) } ?? true
    }
}
