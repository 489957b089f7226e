import Platform

/// The versions of a language that a project accepts, in the syntax of npm, Composer, Bundler, Poetry or PEP 440.
struct VersionRange {
    private typealias Term = (comparison: String, version: [Int])

    private static let textBytes = 200

    /// One of these must hold, with all its terms.
    private let alternatives: [[Term]]
    /// Whether `~3.11` allows 3.12, as in Composer, or only 3.11.x, as in npm and Poetry.
    private let isTildeWide: Bool

    init(_ text: String, isTildeWide: Bool = false) {
        self.isTildeWide = isTildeWide
        alternatives = text.prefix(Self.textBytes).replacing(" - ", with: " <=").split(byte: "|").map { alternative in
            var terms: [Term] = []
            var rest = alternative.utf8[...]
            while let start = rest.firstIndex(where: \.isDigit) {
                let comparison = String(decoding: rest[..<start].filter { "<>=!^~".utf8.contains($0) }, as: UTF8.self)
                let word = rest[start...].prefix { $0.isAlphanumeric || ".*-".utf8.contains($0) }
                terms.append((comparison, Self.numbers(in: String(decoding: word, as: UTF8.self))))
                rest = rest[word.endIndex...]
            }
            // The lower end of `18 - 20`.
            if terms.count == 2, terms[0].comparison.isEmpty, terms[1].comparison == "<=" { terms[0].comparison = ">=" }
            return terms.filter { !$0.version.isEmpty }
        }
    }

    /// The leading numbers of a version: 3 and 12 of `3.12.x`.
    static func numbers(in text: some StringProtocol) -> [Int] {
        text.split(byte: ".").prefix(3).map { UInt16($0).map(Int.init) }.prefix { $0 != nil }.compactMap(\.self)
    }

    /// The line of versions to use: `usual` if it fits, else the newest older one that does, else the oldest newer one.
    ///
    /// - Returns: nil if none near `usual` fits.
    func choose(near usual: [Int]) -> [Int]? {
        let last = usual.last ?? 0
        let near = (Array((0...last).reversed()) + Array(last + 1...last + 12)).map { usual.dropLast() + [$0] }
        let named = alternatives.joined().map { Array(($0.version + [0]).prefix(usual.count)) }
        return (near.map(Array.init) + named).first { line in
            alternatives.isEmpty || alternatives.contains { $0.allSatisfy { allows(line, $0) } }
        }
    }

    /// Whether a term allows a version of a line such as 3.12.
    private func allows(_ line: [Int], _ term: Term) -> Bool {
        let padded = { (version: [Int], number: Int) in version + repeatElement(number, count: 3 - version.count) }
        let isNewEnough = !padded(line, .max).lexicographicallyPrecedes(padded(term.version, 0))
        let shares = { (count: Int) in zip(line, term.version).prefix(count).allSatisfy(==) }
        switch term.comparison {
        case ">=", ">": return isNewEnough
        case "<": return padded(line, 0).lexicographicallyPrecedes(padded(term.version, 0))
        case "<=": return !padded(term.version, .max).lexicographicallyPrecedes(padded(line, 0))
        case "!=": return term.version.count > line.count || !shares(3)
        case "^": return isNewEnough && shares(1)
        case "~" where !isTildeWide: return shares(2)
        case "~", "~=", "~>": return isNewEnough && shares(max(1, term.version.count - 1))
        default: return shares(3)
        }
    }
}
