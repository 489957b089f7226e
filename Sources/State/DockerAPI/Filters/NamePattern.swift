/// A name as Docker's list filters take it: the name itself, or a regular expression such as `^/?shop-[0-9]+$` or `web|db`.
public struct NamePattern: Sendable {
    private static let rules = RegularExpression.Rules(bytes: 1_024, steps: 4_096, isLenient: true)

    private let text: String
    /// Nil for text that is no regular expression: it means only itself.
    private let expression: RegularExpression?

    public init(_ text: String) {
        self.text = text
        expression = try? RegularExpression(text, Self.rules)
    }

    /// Whether the name is the pattern's text, or contains a match of it.
    public func matches(_ name: String) -> Bool { name == text || expression?.matches(name) == true }
}
