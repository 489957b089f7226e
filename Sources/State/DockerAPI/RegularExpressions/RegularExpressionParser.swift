/// A part of a regular expression.
indirect enum RegularExpressionNode {
    case step(RegularExpression.Step)
    case sequence([RegularExpressionNode])
    case choice([RegularExpressionNode])
    /// Without a most, any number of times; as often as it can, unless it is lazy.
    case repeated(RegularExpressionNode, least: Int, most: Int?, isLazy: Bool)
    /// `(…)`, numbered from 1 by where they begin.
    case group(RegularExpressionNode, number: Int)

    /// The largest product of repetition counts that are nested in each other, or `Int.max`.
    var repetitions: Int {
        switch self {
        case .step: return 1
        case .sequence(let parts), .choice(let parts): return parts.map(\.repetitions).max() ?? 1
        case .group(let part, _): return part.repetitions
        case .repeated(let part, let least, let most, _):
            let (product, overflow) = part.repetitions.multipliedReportingOverflow(by: max(1, most ?? least))
            return overflow ? .max : product
        }
    }
}

/// Reads a regular expression in RE2's syntax.
struct RegularExpressionParser {
    typealias Failure = RegularExpression.Failure

    private enum Limits {
        /// Of one repetition, as in RE2.
        static let repetitions = 1_000
        /// Groups in groups.
        static let depth = 32
        /// Repetitions in a row, such as `a{2}{3}`.
        static let stackedRepetitions = 8
    }

    private let characters: [Unicode.Scalar]
    private let isLenient: Bool
    private var place = 0
    private var depth = 0
    private var groups = 0
    private var ignoresCase = false
    private var matchesLineFeeds = false

    static func parse(_ text: String, _ rules: RegularExpression.Rules) throws(Failure) -> RegularExpressionNode {
        guard text.utf8.count <= rules.bytes else {
            throw Failure(description: "the regular expression is longer than \(rules.bytes) bytes")
        }
        var parser = RegularExpressionParser(characters: Array(text.unicodeScalars), isLenient: rules.isLenient)
        let node = try parser.choice()
        guard parser.place == parser.characters.count else { throw Self.mistake("unexpected ')'") }
        return node
    }

    private init(characters: [Unicode.Scalar], isLenient: Bool) {
        self.characters = characters
        self.isLenient = isLenient
    }

    private static func mistake(_ what: String) -> Failure {
        Failure(description: "the regular expression is invalid: \(what)")
    }

    private var next: Unicode.Scalar? { place < characters.count ? characters[place] : nil }

    private mutating func skip(_ text: String) -> Bool {
        let wanted = text.unicodeScalars
        guard characters[place...].starts(with: wanted) else { return false }
        place += wanted.count
        return true
    }

    private mutating func choice() throws(Failure) -> RegularExpressionNode {
        var parts = [try sequence()]
        while skip("|") { parts.append(try sequence()) }
        return parts.count == 1 ? parts[0] : .choice(parts)
    }

    private mutating func sequence() throws(Failure) -> RegularExpressionNode {
        var parts: [RegularExpressionNode] = []
        while let next, next != "|", next != ")" || (isLenient && depth == 0) {
            let part = try atom()
            parts.append(try repeated(part))
        }
        return .sequence(parts)
    }

    // MARK: Repetitions

    private mutating func repeated(_ part: RegularExpressionNode) throws(Failure) -> RegularExpressionNode {
        var (result, count) = (part, 0)
        while let (least, most) = try repetition() {
            count += 1
            guard count <= (isLenient ? Limits.stackedRepetitions : 1) else {
                throw Self.mistake("two repetitions in a row")
            }
            // `x*?` takes as little as it can.
            result = .repeated(result, least: least, most: most, isLazy: skip("?"))
        }
        return result
    }

    private mutating func repetition() throws(Failure) -> (Int, Int?)? {
        if skip("*") { return (0, nil) }
        if skip("+") { return (1, nil) }
        if skip("?") { return (0, 1) }
        let start = place
        guard skip("{"), let least = number() ?? (isLenient && next == "," ? 0 : nil) else {
            // A brace that does not begin a repetition is a character.
            place = start
            return nil
        }
        var most: Int? = least
        if skip(",") { most = number() }
        guard skip("}") else {
            place = start
            return nil
        }
        guard isLenient || most ?? least <= Limits.repetitions, least <= most ?? least else {
            throw Self.mistake("a repetition must be {n}, {n,} or {n,m} up to \(Limits.repetitions)")
        }
        return (least, most)
    }

    private mutating func number() -> Int? {
        let start = place
        while let next, ("0"..."9").contains(next), place - start < 9 { place += 1 }
        var text = String.UnicodeScalarView()
        text.append(contentsOf: characters[start..<place])
        return Int(String(text))
    }

    // MARK: Characters

    private mutating func atom() throws(Failure) -> RegularExpressionNode {
        let character = characters[place]
        if character == "{", !isLenient, try repetition() != nil { throw Self.mistake("a repetition of nothing") }
        place += 1
        switch character {
        case "(": return try group()
        case "[": return .step(.take(try set()))
        case ".":
            let lineFeed = CharacterRanges(["\n"])
            return .step(.take(matchesLineFeeds ? CharacterRanges.none.inverted : lineFeed.inverted))
        case "^": return .step(.begin)
        case "$": return .step(.end)
        case "*", "+", "?": throw Self.mistake("a repetition of nothing")
        case "\\": return try escaped()
        default: return .step(.take(ranges(of: character)))
        }
    }

    private func ranges(of character: Unicode.Scalar) -> CharacterRanges {
        let ranges = CharacterRanges([character])
        return ignoresCase ? ranges.withBothCases : ranges
    }

    private mutating func group() throws(Failure) -> RegularExpressionNode {
        let flags = (ignoresCase, matchesLineFeeds)
        let isNumbered = next != "?"
        if isNumbered { groups += 1 }
        let number = groups
        if skip("?"), !skip(":") {
            while let next, next == "i" || next == "s" {
                if next == "i" { ignoresCase = true } else { matchesLineFeeds = true }
                place += 1
            }
            // `(?i)` holds for the rest of the group around it.
            if skip(")") { return .sequence([]) }
            guard skip(":") else { throw Self.mistake("only the groups (…), (?:…), (?i) and (?s) are supported") }
        }
        depth += 1
        defer { depth -= 1 }
        guard depth <= Limits.depth else { throw Self.mistake("nested too deeply") }
        let node = try choice()
        guard skip(")") else { throw Self.mistake("missing ')'") }
        (ignoresCase, matchesLineFeeds) = flags
        return isNumbered ? .group(node, number: number) : node
    }

    private mutating func escaped() throws(Failure) -> RegularExpressionNode {
        switch next {
        case "A": return step(.begin)
        case "z": return step(.end)
        case "b": return step(.boundary(true))
        case "B": return step(.boundary(false))
        default:
            let ranges = try escapedRanges()
            return .step(.take(ignoresCase ? ranges.withBothCases : ranges))
        }
    }

    private mutating func step(_ step: RegularExpression.Step) -> RegularExpressionNode {
        place += 1
        return .step(step)
    }

    /// Behind a backslash, also in a set.
    private mutating func escapedRanges() throws(Failure) -> CharacterRanges {
        guard let next else { throw Self.mistake("a backslash at the end") }
        place += 1
        switch next {
        case "d": return .digits
        case "D": return CharacterRanges.digits.inverted
        case "w": return .word
        case "W": return CharacterRanges.word.inverted
        case "s": return .space
        case "S": return CharacterRanges.space.inverted
        case "n": return CharacterRanges(["\n"])
        case "r": return CharacterRanges(["\r"])
        case "t": return CharacterRanges(["\t"])
        case "_": return CharacterRanges([next])
        case _ where next.isASCII && !CharacterRanges.word.contains(next.value): return CharacterRanges([next])
        // These have a meaning in Go or POSIX, and must not be taken for the character itself.
        case _ where isLenient && !"0123456789afpPvxCQE".unicodeScalars.contains(next): return CharacterRanges([next])
        default: throw Self.mistake("'\\\(next)' is not supported")
        }
    }

    private mutating func set() throws(Failure) -> CharacterRanges {
        let isInverted = skip("^")
        var ranges = CharacterRanges.none
        var isFirst = true
        while isFirst || next != "]" {
            isFirst = false
            guard let first = next else { throw Self.mistake("missing ']'") }
            if skip("[:") {
                ranges.formUnion(try namedClass())
                continue
            }
            place += 1
            let one = try first == "\\" ? escapedRanges() : CharacterRanges([first])
            // A hyphen behind a class, as in `[\w-.]`, is a character.
            guard let lower = one.single, next == "-", place + 1 < characters.count, characters[place + 1] != "]" else {
                ranges.formUnion(one)
                continue
            }
            place += 2
            let last = characters[place - 1]
            let other = try last == "\\" ? escapedRanges() : CharacterRanges([last])
            guard let upper = other.single, lower <= upper else {
                throw Self.mistake("a range such as a-z must go up")
            }
            ranges.formUnion(CharacterRanges(lower...upper))
        }
        place += 1
        if ignoresCase { ranges = ranges.withBothCases }
        return isInverted ? ranges.inverted : ranges
    }

    /// Reads the rest of `[:alpha:]` or `[:^alpha:]`.
    private mutating func namedClass() throws(Failure) -> CharacterRanges {
        let isInverted = skip("^")
        for (name, ranges) in CharacterRanges.named where skip(name + ":]") {
            let ranges = ignoresCase ? ranges.withBothCases : ranges
            return isInverted ? ranges.inverted : ranges
        }
        throw Self.mistake("'[:' must begin a known class, such as [:alpha:]")
    }
}
