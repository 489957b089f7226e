/// A pattern for a whole text, as shells write it: `*`, `?`, `[a-z]` and `\x`.
public struct Glob: Sendable {
    private enum Token: Sendable {
        case character(UInt32)
        case anyCharacter
        case anyText
        case set([ClosedRange<UInt32>], isNegated: Bool)
    }

    private let tokens: [Token]

    /// Nil for a `[` without an end or a `\` at the end.
    public init?(_ text: some Collection<UInt8>) {
        let characters = Self.characters(text)
        var (tokens, place) = ([Token](), 0)
        while place < characters.count {
            let character = characters[place]
            place += 1
            switch character {
            case 0x2A:  // *
                if case .anyText? = tokens.last { continue }
                tokens.append(.anyText)
            case 0x3F:  // ?
                tokens.append(.anyCharacter)
            case 0x5C:  // backslash
                guard place < characters.count else { return nil }
                tokens.append(.character(characters[place]))
                place += 1
            case 0x5B:  // [
                guard let set = Self.set(characters, &place) else { return nil }
                tokens.append(set)
            default: tokens.append(.character(character))
            }
        }
        self.tokens = tokens
    }

    /// The dialect of placement constraints, in which every text is a pattern. Each byte is a character, `\` escapes nothing, and a `[`
    /// without an end stands for itself.
    public init(lenient text: String) {
        var (tokens, rest) = ([Token](), text.utf8.map(UInt32.init)[...])
        while let character = rest.popFirst() {
            switch character {
            case 0x2A: tokens.append(.anyText)
            case 0x3F: tokens.append(.anyCharacter)
            case 0x5B: tokens.append(Self.takeLenientSet(from: &rest) ?? .character(character))
            default: tokens.append(.character(character))
            }
        }
        self.tokens = tokens
    }

    private static func takeLenientSet(from rest: inout ArraySlice<UInt32>) -> Token? {
        guard let end = rest.dropFirst().firstIndex(of: 0x5D) else { return nil }
        var members = rest[..<end]
        rest = rest[(end + 1)...]
        let isNegated = members.first == 0x5E
        if isNegated { members.removeFirst() }
        var ranges: [ClosedRange<UInt32>] = []
        while let low = members.popFirst() {
            let high = members.count > 1 && members.first == 0x2D ? members.dropFirst().first : nil
            if high != nil { members.removeFirst(2) }
            if low <= high ?? low { ranges.append(low...(high ?? low)) }
        }
        return .set(ranges, isNegated: isNegated)
    }

    private static func set(_ characters: [UInt32], _ place: inout Int) -> Token? {
        let isNegated = place < characters.count && characters[place] == 0x5E
        if isNegated { place += 1 }
        var ranges: [ClosedRange<UInt32>] = []
        func character() -> UInt32? {
            if place < characters.count, characters[place] == 0x5C { place += 1 }
            guard place < characters.count else { return nil }
            defer { place += 1 }
            return characters[place]
        }
        while place < characters.count {
            if characters[place] == 0x5D, !ranges.isEmpty {
                place += 1
                return .set(ranges, isNegated: isNegated)
            }
            guard characters[place] != 0x5D, characters[place] != 0x2D, let low = character() else { return nil }
            var high = low
            if place < characters.count, characters[place] == 0x2D {
                place += 1
                guard place < characters.count, characters[place] != 0x5D, let end = character() else { return nil }
                high = end
            }
            // Such a range has no members.
            if low <= high { ranges.append(low...high) } else { ranges.append(UInt32.max...UInt32.max) }
        }
        return nil
    }

    /// Whether it matches a whole file name.
    public func matches(bytes name: [UInt8]) -> Bool { matches(Self.characters(name)) }

    /// Whether it matches all these characters. It takes at most the product of both lengths.
    public func matches(_ name: [UInt32]) -> Bool {
        var (token, place) = (0, 0)
        // Where to go on when what follows the last `*` does not match: it takes one character more.
        var retry: (token: Int, place: Int)?
        while place < name.count {
            if token < tokens.count, case .anyText = tokens[token] {
                token += 1
                retry = (token, place)
            } else if token < tokens.count, Self.fits(tokens[token], name[place]) {
                (token, place) = (token + 1, place + 1)
            } else if let last = retry {
                retry = (last.token, last.place + 1)
                (token, place) = (last.token, last.place + 1)
            } else {
                return false
            }
        }
        return tokens[token...].allSatisfy { if case .anyText = $0 { true } else { false } }
    }

    /// Whether it means the first so many characters, for each number of them. Takes time in proportion to both lengths, whatever the
    /// pattern says.
    private func lengths(in name: [UInt32]) -> [Bool] {
        var places = [Bool](repeating: false, count: name.count + 1)
        places[0] = true
        for token in tokens {
            var next = [Bool](repeating: false, count: name.count + 1)
            if case .anyText = token {
                var isReached = false
                for place in places.indices {
                    isReached = isReached || places[place]
                    next[place] = isReached
                }
            } else {
                for place in name.indices where places[place] && Self.fits(token, name[place]) {
                    next[place + 1] = true
                }
            }
            places = next
        }
        return places
    }

    /// The lengths in characters of all beginnings of a text that it means, the shortest first.
    public func prefixes(of text: some Sequence<Unicode.Scalar>) -> [Int] {
        let found = lengths(in: text.map(\.value))
        return found.indices.filter { found[$0] }
    }

    /// For texts that are read backwards.
    public func reversed() -> Glob { Glob(tokens: tokens.reversed()) }

    private init(tokens: [Token]) { self.tokens = tokens }

    private static func fits(_ token: Token, _ character: UInt32) -> Bool {
        switch token {
        case .character(let wanted): character == wanted
        case .anyCharacter, .anyText: true
        case .set(let ranges, let isNegated): ranges.contains { $0.contains(character) } != isNegated
        }
    }

    /// The Unicode scalars of a name; a byte that is no UTF-8 counts for itself.
    public static func characters(_ name: some Collection<UInt8>) -> [UInt32] {
        var (result, decoder) = ([UInt32](), Unicode.UTF8.ForwardParser())
        let bytes = Array(name)
        // Nearly all names.
        if bytes.allSatisfy({ $0 < 0x80 }) { return bytes.map(UInt32.init) }
        var (iterator, place) = (bytes.makeIterator(), 0)
        while true {
            switch decoder.parseScalar(from: &iterator) {
            case .valid(let scalar):
                result.append(Unicode.UTF8.decode(scalar).value)
                place += scalar.count
            case .error(let length):
                result += bytes[place..<min(bytes.count, place + length)].map { 0x11_0000 + UInt32($0) }
                place += length
            case .emptyInput: return result
            }
        }
    }
}
