/// Finds the values of a JSON text (RFC 8259), and refuses what is none.
struct JSONScanner {
    struct Failure: Error {
        let reason: String
        let position: Int
    }

    private var tokens: [JSONSource.Token] = []
    private var position = 0
    private let allowsLastComma: Bool

    init(allowsLastComma: Bool) { self.allowsLastComma = allowsLastComma }

    mutating func scan(_ text: [UInt8]) throws(Failure) -> [JSONSource.Token] {
        guard text.count < Int32.max else { throw Failure(reason: "the text is too long", position: 0) }
        tokens.reserveCapacity(text.count / 12 + 4)
        if text.starts(with: [0xef, 0xbb, 0xbf]) { position = 3 }
        try value(text, depth: 0)
        skipSpace(text)
        guard position == text.count else { throw unexpected }
        return tokens
    }

    private var unexpected: Failure { Failure(reason: "unexpected text", position: position) }

    private mutating func skipSpace(_ text: [UInt8]) {
        while position < text.count {
            switch text[position] {
            case 0x20, 0x0a, 0x0d, 0x09: position += 1
            default: return
            }
        }
    }

    /// Skips the byte if it is next.
    private mutating func skip(_ byte: UInt8, _ text: [UInt8]) -> Bool {
        skipSpace(text)
        guard position < text.count, text[position] == byte else { return false }
        position += 1
        return true
    }

    private mutating func value(_ text: [UInt8], depth: Int) throws(Failure) {
        skipSpace(text)
        guard position < text.count else { throw Failure(reason: "unexpected end", position: position) }
        switch text[position] {
        case UInt8(ascii: "{"): try container(text, .object, until: UInt8(ascii: "}"), depth)
        case UInt8(ascii: "["): try container(text, .array, until: UInt8(ascii: "]"), depth)
        case UInt8(ascii: "\""): try string(text)
        case UInt8(ascii: "t"): try word("true", text)
        case UInt8(ascii: "f"): try word("false", text)
        case UInt8(ascii: "n"): try word("null", text)
        default: try number(text)
        }
    }

    private mutating func container(
        _ text: [UInt8], _ kind: JSONSource.Token.Kind, until end: UInt8, _ depth: Int
    ) throws(Failure) {
        guard depth < JSON.depthLimit else {
            throw Failure(reason: "nested deeper than \(JSON.depthLimit) levels", position: position)
        }
        let index = tokens.count
        tokens.append(.init(kind: kind, start: Int32(position), end: 0, next: 0))
        position += 1
        if !skip(end, text) {
            var number: Int32 = 0
            repeat {
                skipSpace(text)
                if allowsLastComma, position < text.count, text[position] == end { break }
                if kind == .object {
                    guard position < text.count, text[position] == UInt8(ascii: "\"") else { throw unexpected }
                    try string(text)
                    guard skip(UInt8(ascii: ":"), text) else { throw unexpected }
                }
                let child = tokens.count
                try value(text, depth: depth + 1)
                tokens[child].parent = Int32(index)
                tokens[child].number = number
                number += 1
            } while skip(UInt8(ascii: ","), text)
            guard skip(end, text) else { throw unexpected }
        }
        tokens[index].end = Int32(position)
        tokens[index].next = Int32(tokens.count)
    }

    private mutating func add(_ kind: JSONSource.Token.Kind, _ start: Int, _ end: Int) {
        tokens.append(.init(kind: kind, start: Int32(start), end: Int32(end), next: Int32(tokens.count + 1)))
    }

    private mutating func string(_ text: [UInt8]) throws(Failure) {
        let start = position + 1
        var (index, kind, isASCII) = (start, JSONSource.Token.Kind.string, true)
        while index < text.count {
            if isASCII { index += text[index...].withUnsafeBufferPointer(JSONEscapes.plainLength) }
            guard index < text.count else { break }
            let byte = text[index]
            if byte >= 0x80 { isASCII = false }
            if byte == UInt8(ascii: "\"") {
                guard kind == .string && isASCII || JSONEscapes.text(text[start..<index]) != nil else {
                    throw Failure(reason: "a string that is not valid text", position: start)
                }
                add(kind, start, index)
                position = index + 1
                return
            }
            if byte < 0x20 { throw Failure(reason: "a control character in a string", position: index) }
            if byte == UInt8(ascii: "\\") {
                kind = .escaped
                index += 1
            }
            index += 1
        }
        throw Failure(reason: "an unterminated string", position: position)
    }

    private mutating func word(_ word: StaticString, _ text: [UInt8]) throws(Failure) {
        let end = position + word.utf8CodeUnitCount
        guard end <= text.count, word.withUTF8Buffer({ text[position..<end].elementsEqual($0) }) else {
            throw unexpected
        }
        add(.word, position, end)
        position = end
    }

    private mutating func number(_ text: [UInt8]) throws(Failure) {
        let start = position
        if text[position] == UInt8(ascii: "-") { position += 1 }
        let first = position
        guard skipDigits(text), text[first] != UInt8(ascii: "0") || position == first + 1 else { throw unexpected }
        if position < text.count, text[position] == UInt8(ascii: ".") {
            position += 1
            guard skipDigits(text) else { throw unexpected }
        }
        if position < text.count, text[position] | 0x20 == UInt8(ascii: "e") {
            position += 1
            if position < text.count, text[position] == UInt8(ascii: "+") || text[position] == UInt8(ascii: "-") {
                position += 1
            }
            guard skipDigits(text) else { throw unexpected }
        }
        add(.number, start, position)
    }

    /// False where there is none.
    private mutating func skipDigits(_ text: [UInt8]) -> Bool {
        let start = position
        while position < text.count, (0x30...0x39).contains(text[position]) { position += 1 }
        return position > start
    }
}

/// Escapes in strings.
enum JSONEscapes {
    /// The number of bytes at the beginning that are ASCII and need no escape.
    static func plainLength(of bytes: UnsafeBufferPointer<UInt8>) -> Int {
        let ones: UInt64 = 0x0101_0101_0101_0101
        var length = 0
        while length + 8 <= bytes.count {
            let word = UInt64(
                littleEndian: UnsafeRawBufferPointer(bytes).loadUnaligned(fromByteOffset: length, as: UInt64.self))
            // The subtractions set the high bit of the first control character, quote or backslash, and of no ASCII byte before it.
            let (quotes, backslashes) = ((word ^ (ones * 0x22)) &- ones, (word ^ (ones * 0x5c)) &- ones)
            let marks = (word | (word &- ones * 0x20) | quotes | backslashes) & (ones * 0x80)
            if marks != 0 { return length + marks.trailingZeroBitCount / 8 }
            length += 8
        }
        return bytes[length...].firstIndex { !(0x20..<0x80).contains($0) || $0 == 0x22 || $0 == 0x5c } ?? bytes.count
    }

    /// Nil for an escape that there is not, and for what is not UTF-8.
    static func text(_ bytes: ArraySlice<UInt8>) -> String? {
        var plain: [UInt8] = []
        plain.reserveCapacity(bytes.count)
        var rest = bytes
        while let byte = rest.popFirst() {
            guard byte == UInt8(ascii: "\\") else {
                plain.append(byte)
                continue
            }
            switch rest.popFirst() {
            case UInt8(ascii: "b"): plain.append(0x08)
            case UInt8(ascii: "t"): plain.append(0x09)
            case UInt8(ascii: "n"): plain.append(0x0a)
            case UInt8(ascii: "f"): plain.append(0x0c)
            case UInt8(ascii: "r"): plain.append(0x0d)
            case UInt8(ascii: "u"):
                guard let scalar = scalar(&rest) else { return nil }
                plain += String(scalar).utf8
            case let byte? where byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") || byte == UInt8(ascii: "/"):
                plain.append(byte)
            default: return nil
            }
        }
        return String(validating: plain, as: UTF8.self)
    }

    /// After `\u`: one unit of UTF-16, or two with another `\u` between them.
    private static func scalar(_ rest: inout ArraySlice<UInt8>) -> Unicode.Scalar? {
        guard let first = unit(&rest) else { return nil }
        guard (0xd800..<0xdc00).contains(first) else { return Unicode.Scalar(first) }
        guard rest.popFirst() == UInt8(ascii: "\\"), rest.popFirst() == UInt8(ascii: "u"), let second = unit(&rest),
            (0xdc00..<0xe000).contains(second)
        else { return nil }
        return Unicode.Scalar(0x10000 + (first - 0xd800) << 10 + (second - 0xdc00))
    }

    private static func unit(_ rest: inout ArraySlice<UInt8>) -> UInt32? {
        var value: UInt32 = 0
        for _ in 0..<4 {
            guard let digit = rest.popFirst().flatMap({ Character(Unicode.Scalar($0)).hexDigitValue }) else {
                return nil
            }
            value = value << 4 | UInt32(digit)
        }
        return value
    }
}
