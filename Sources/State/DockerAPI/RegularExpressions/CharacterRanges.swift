/// The characters that a place of a regular expression takes, by their Unicode numbers.
struct CharacterRanges: Hashable, Sendable {
    private var ranges: [ClosedRange<UInt32>]
    private var isInverted = false

    static let none = CharacterRanges([])
    static let digits = CharacterRanges(0x30...0x39)
    static let word = CharacterRanges(ranges: [0x30...0x39, 0x41...0x5a, 0x5f...0x5f, 0x61...0x7a])
    static let space = CharacterRanges(ranges: [0x09...0x0a, 0x0c...0x0d, 0x20...0x20])
    /// The classes that a set may name, as in `[[:alpha:]]`.
    static let named: [(name: String, ranges: CharacterRanges)] = [
        ("alnum", CharacterRanges(ranges: [0x30...0x39, 0x41...0x5a, 0x61...0x7a])),
        ("alpha", CharacterRanges(ranges: [0x41...0x5a, 0x61...0x7a])),
        ("ascii", CharacterRanges(0x00...0x7f)),
        ("blank", CharacterRanges(["\t", " "])),
        ("cntrl", CharacterRanges(ranges: [0x00...0x1f, 0x7f...0x7f])),
        ("digit", digits),
        ("graph", CharacterRanges(0x21...0x7e)),
        ("lower", CharacterRanges(0x61...0x7a)),
        ("print", CharacterRanges(0x20...0x7e)),
        ("punct", CharacterRanges(ranges: [0x21...0x2f, 0x3a...0x40, 0x5b...0x60, 0x7b...0x7e])),
        ("space", CharacterRanges(ranges: [0x09...0x0d, 0x20...0x20])),
        ("upper", CharacterRanges(0x41...0x5a)),
        ("word", word),
        ("xdigit", CharacterRanges(ranges: [0x30...0x39, 0x41...0x46, 0x61...0x66])),
    ]

    private init(ranges: [ClosedRange<UInt32>]) { self.ranges = ranges }

    init(_ characters: [Unicode.Scalar]) { ranges = characters.map { $0.value...$0.value } }

    init(_ range: ClosedRange<UInt32>) { ranges = [range] }

    func contains(_ character: UInt32) -> Bool { ranges.contains { $0.contains(character) } != isInverted }

    /// All others.
    var inverted: CharacterRanges {
        var copy = self
        copy.isInverted.toggle()
        return copy
    }

    /// The character, where it is one.
    var single: UInt32? {
        guard !isInverted, ranges.count == 1, ranges[0].lowerBound == ranges[0].upperBound else { return nil }
        return ranges[0].lowerBound
    }

    mutating func formUnion(_ other: CharacterRanges) {
        // What both leave out is left out: a union of inverted ranges needs them written out.
        ranges = writtenOut + other.writtenOut
        isInverted = false
    }

    private var writtenOut: [ClosedRange<UInt32>] {
        guard isInverted else { return ranges }
        var gaps: [ClosedRange<UInt32>] = []
        var start: UInt32 = 0
        for range in ranges.sorted(by: { $0.lowerBound < $1.lowerBound }) {
            if range.lowerBound > start { gaps.append(start...(range.lowerBound - 1)) }
            start = max(start, range.upperBound + 1)
        }
        if start <= 0x10ffff { gaps.append(start...0x10ffff) }
        return gaps
    }

    /// With the letters of ASCII in both cases.
    var withBothCases: CharacterRanges {
        var copy = self
        for range in ranges {
            for letters in [UInt32(0x41)...0x5a, 0x61...0x7a] {
                let common = range.clamped(to: letters)
                guard range.overlaps(letters) else { continue }
                // The case is one bit.
                copy.ranges.append((common.lowerBound ^ 0x20)...(common.upperBound ^ 0x20))
            }
        }
        return copy
    }
}
