/// A regular expression in the syntax of Go (RE2), which users of Docker and Consul write. It has no Unicode classes and no named
/// groups. Matching takes at most as many steps as the text has characters, times the size of the expression.
public struct RegularExpression: Hashable, Sendable {
    /// The limits and the syntax for one use of expressions.
    public struct Rules: Sendable {
        let bytes: Int
        let steps: Int
        let capturesGroups: Bool
        let isLenient: Bool

        /// - Parameters:
        ///   - bytes: the limit of the expression's length.
        ///   - steps: the limit of its size after repetitions such as `x{20}` are written out.
        ///   - capturesGroups: whether `groups(in:)` returns more than the whole match.
        ///   - isLenient: also accepts these forms of POSIX: `a{2}{3}`, `a{,2}`, counts above 1,000, a `)` without a `(`, and a
        ///     backslash before a letter that has no meaning.
        public init(bytes: Int, steps: Int, capturesGroups: Bool = false, isLenient: Bool = false) {
            self.bytes = bytes
            self.steps = steps
            self.capturesGroups = capturesGroups
            self.isLenient = isLenient
        }
    }

    /// The reason why an expression is refused.
    public struct Failure: Error, CustomStringConvertible {
        public let description: String
    }

    /// One instruction of the machine that matches (Thompson 1968).
    enum Step: Hashable, Sendable {
        /// Takes one character.
        case take(CharacterRanges)
        /// Goes on at both places; a match by way of the first one is preferred.
        case split(Int, Int)
        /// Notes the place as that mark: groups begin at the even marks, and end at the odd ones.
        case mark(Int)
        case jump(Int)
        case begin, end
        /// `\b`, or `\B` where false.
        case boundary(Bool)
        case match
    }

    let steps: [Step]

    /// - Throws: `Failure` for a mistake in the syntax, or for an expression beyond the limits.
    public init(_ pattern: String, _ rules: Rules) throws(Failure) {
        var program = RegularExpressionProgram(rules)
        try program.append(try RegularExpressionParser.parse(pattern, rules))
        steps = program.steps + [.match]
    }

    /// Whether the pattern is somewhere in the text.
    public func matches(_ text: String) -> Bool {
        let characters = text.unicodeScalars.map(\.value)
        var (current, next) = (Places(count: steps.count), Places(count: steps.count))
        for place in 0...characters.count {
            // The match may begin here, too.
            if follow(0, at: place, in: characters, into: &current) { return true }
            guard place < characters.count else { break }
            next.removeAll()
            for step in current.list {
                guard case .take(let ranges) = steps[step], ranges.contains(characters[place]) else { continue }
                if follow(step + 1, at: place + 1, in: characters, into: &next) { return true }
            }
            swap(&current, &next)
        }
        return false
    }

    /// Steps that the machine is at, each once.
    private struct Places {
        private(set) var list: [Int] = []
        private var isHere: [Bool]

        init(count: Int) { isHere = Array(repeating: false, count: count) }

        /// False if it is there already.
        mutating func insert(_ step: Int) -> Bool {
            guard !isHere[step] else { return false }
            isHere[step] = true
            list.append(step)
            return true
        }

        mutating func removeAll() {
            for step in list { isHere[step] = false }
            list.removeAll(keepingCapacity: true)
        }
    }

    /// Goes to a step and to all that follow from it without a further character; true if that is a match.
    private func follow(_ first: Int, at place: Int, in characters: [UInt32], into places: inout Places) -> Bool {
        var open = [first]
        while let step = open.popLast() {
            guard places.insert(step) else { continue }
            switch steps[step] {
            case .take: continue
            case .match: return true
            case .jump(let other): open.append(other)
            case .split(let one, let other): open += [other, one]
            case .mark: open.append(step + 1)
            case .begin, .end, .boundary: if holds(step, at: place, in: characters) { open.append(step + 1) }
            }
        }
        return false
    }

    /// Whether a step that takes no character may be passed there.
    func holds(_ step: Int, at place: Int, in characters: [UInt32]) -> Bool {
        switch steps[step] {
        case .begin: return place == 0
        case .end: return place == characters.count
        case .boundary(let isWanted):
            let before = place > 0 && CharacterRanges.word.contains(characters[place - 1])
            let after = place < characters.count && CharacterRanges.word.contains(characters[place])
            return (before != after) == isWanted
        case .take, .split, .mark, .jump, .match: return true
        }
    }
}
