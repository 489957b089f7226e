/// A pattern for relative paths, as `.dockerignore` and `COPY` have them: `*`, `?`, `[a-z]` and `\x` within a name, and `**` for any
/// number of directories.
///
/// Source: Go's `filepath.Match`; moby/patternmatcher.
public struct PathPattern: Sendable {
    /// Bytes of a pattern at most.
    static let byteLimit = 4096

    private enum Part: Sendable {
        case name(TextPattern)
        /// `**`.
        case directories
    }

    private let parts: [Part]

    /// Nil for a pattern that is too long, or has a `[` without an end or a `\` at its end.
    public init?(_ text: some Collection<UInt8>) {
        guard text.count <= Self.byteLimit else { return nil }
        var parts: [Part] = []
        for part in CleanPath.parts(text) {
            if part.elementsEqual("**".utf8) {
                parts.append(.directories)
                continue
            }
            guard let name = TextPattern(part) else { return nil }
            // Docker reads `**.pem` as `**/*.pem`.
            if parts.isEmpty, part.starts(with: "**".utf8) { parts.append(.directories) }
            parts.append(.name(name))
        }
        self.parts = parts
    }

    /// Whether the whole path is meant.
    public func matches(_ path: some Collection<UInt8>) -> Bool {
        var places = start
        for part in CleanPath.parts(path) { places = advance(places, by: CleanPath.characters(part)) }
        return places.contains(parts.count)
    }

    /// Whether the path or a directory above it is meant.
    public func matchesPathOrParent(_ path: some Collection<UInt8>) -> Bool {
        var places = start
        for part in CleanPath.parts(path) {
            places = advance(places, by: CleanPath.characters(part))
            if places.contains(parts.count) { return true }
        }
        return false
    }

    /// Whether something below a directory may be meant.
    public func mayMatch(below directory: some Collection<UInt8>) -> Bool {
        var places = start
        for part in CleanPath.parts(directory) { places = advance(places, by: CleanPath.characters(part)) }
        return places.contains { $0 < parts.count }
    }

    private var start: Set<Int> { closed([0]) }

    /// `**` before something else also means no directory at all.
    private func closed(_ places: Set<Int>) -> Set<Int> {
        var result = places
        for var place in places {
            while place < parts.count - 1, case .directories = parts[place] {
                place += 1
                result.insert(place)
            }
        }
        return result
    }

    private func advance(_ places: Set<Int>, by name: [UInt32]) -> Set<Int> {
        var next: Set<Int> = []
        for place in places where place < parts.count {
            switch parts[place] {
            case .name(let pattern): if pattern.matches(name) { next.insert(place + 1) }
            case .directories:
                next.insert(place)
                if place == parts.count - 1 { next.insert(parts.count) }
            }
        }
        return closed(next)
    }
}

/// A pattern for a text without parts: `*`, `?`, `[a-z]` and `\x`.
public struct TextPattern: Sendable {
    private enum Token: Sendable {
        case character(UInt32)
        case anyCharacter
        case anyText
        case set([ClosedRange<UInt32>], isNegated: Bool)
    }

    private let tokens: [Token]

    /// Nil for a `[` without an end or a `\` at the end.
    public init?(_ text: some Collection<UInt8>) {
        let characters = CleanPath.characters(text)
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
    public func matches(bytes name: [UInt8]) -> Bool { matches(CleanPath.characters(name)) }

    func matches(_ name: [UInt32]) -> Bool { lengths(in: name)[name.count] }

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
    public func reversed() -> TextPattern { TextPattern(tokens: tokens.reversed()) }

    private init(tokens: [Token]) { self.tokens = tokens }

    private static func fits(_ token: Token, _ character: UInt32) -> Bool {
        switch token {
        case .character(let wanted): character == wanted
        case .anyCharacter, .anyText: true
        case .set(let ranges, let isNegated): ranges.contains { $0.contains(character) } != isNegated
        }
    }
}

/// Relative paths as bytes.
public enum CleanPath {
    /// The names on a path without `.`, needless slashes, and `..`, which never leads out of the top.
    public static func parts<Path: Collection<UInt8>>(_ path: Path) -> [Path.SubSequence] {
        var parts: [Path.SubSequence] = []
        for part in path.split(separator: UInt8(ascii: "/")) {
            if part.elementsEqual(".".utf8) { continue }
            if part.elementsEqual("..".utf8) { _ = parts.popLast() } else { parts.append(part) }
        }
        return parts
    }

    /// The Unicode scalars of a name; a byte that is no UTF-8 counts for itself.
    static func characters(_ name: some Collection<UInt8>) -> [UInt32] {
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
