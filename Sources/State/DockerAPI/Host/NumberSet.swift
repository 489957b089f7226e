import Platform

/// Processors or memory nodes as the kernel lists them: `0-2,7` (cpuset(7), "List format").
public struct NumberSet: Sendable, Equatable {
    /// The highest number that is read.
    public static let limit = 8_191

    public let numbers: Set<Int>

    /// Nil if the text is no such list.
    public init?(_ text: String) {
        guard text.utf8.count <= 4_096 else { return nil }
        var numbers: Set<Int> = []
        for part in text.split(byte: ",", omittingEmptySubsequences: false) {
            let ends = part.split(byte: "-", omittingEmptySubsequences: false).map { Self.number($0) }
            guard let first = ends.first ?? nil, let last = ends.last ?? nil, ends.count <= 2, first <= last else {
                return nil
            }
            numbers.formUnion(first...last)
        }
        self.numbers = numbers
    }

    private static func number(_ text: Substring) -> Int? {
        guard !text.isEmpty, text.utf8.allSatisfy({ $0.isDigit }), let number = Int(text) else {
            return nil
        }
        return number <= limit ? number : nil
    }
}
