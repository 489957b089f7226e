/// The regular expressions of the options `labels-regex` and `env-regex`.
extension LogSettings {
    /// The limit for the product of nested repetition counts, as in Go.
    static let mostRepetitions = 1_000
    /// The steps suffice for the longest expression with the most repetitions.
    private static let rules = RegularExpression.Rules(bytes: 1_024, steps: 2_048 * mostRepetitions, isLenient: true)

    /// The expression of such an option. Nil for empty or invalid text, which selects no name.
    public static func expression(_ text: String) -> RegularExpression? {
        text.isEmpty || hasTooManyRepetitions(text) ? nil : try? RegularExpression(text, rules)
    }

    static func hasTooManyRepetitions(_ text: String) -> Bool {
        (try? RegularExpressionParser.parse(text, rules))?.repetitions ?? 0 > mostRepetitions
    }
}
