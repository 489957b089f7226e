import DockerAPI

/// Names that log options choose: by a list, or by a regular expression.
struct NameSelection {
    private let names: Set<String>
    private let expression: RegularExpression?

    init(names: [String], pattern: String?) {
        self.names = Set(names)
        expression = pattern.flatMap(LogSettings.expression)
    }

    /// The candidates that are chosen.
    func among(_ candidates: some Sequence<String>) -> [String] {
        candidates.filter { names.contains($0) || expression?.matches($0) == true }
    }
}
