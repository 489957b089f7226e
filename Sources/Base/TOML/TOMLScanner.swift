import Platform

/// A position in a TOML text, and the reading of its white space, comments, keys and strings.
struct TOMLScanner {
    private static let escapes: [UInt8: UInt8] = [
        UInt8(ascii: "b"): 8, UInt8(ascii: "t"): 9, UInt8(ascii: "n"): 10, UInt8(ascii: "f"): 12,
        UInt8(ascii: "r"): 13, UInt8(ascii: "\""): 34, UInt8(ascii: "\\"): 92,
    ]

    private let bytes: [UInt8]
    private var position = 0
    /// See `TOMLValue.init`.
    let isLenient: Bool

    init(_ bytes: [UInt8], isLenient: Bool) {
        self.bytes = bytes
        self.isLenient = isLenient
    }

    var rest: ArraySlice<UInt8> { bytes[position...] }

    func error(_ message: String) -> TOMLError {
        TOMLError(message: message, line: bytes[..<position].count { $0 == 10 } + 1)
    }

    /// Moves past a text, if it comes next.
    mutating func take(_ text: String) -> Bool {
        guard rest.starts(with: text.utf8) else { return false }
        position += text.utf8.count
        return true
    }

    mutating func take(while isWanted: (UInt8) -> Bool) -> ArraySlice<UInt8> {
        let taken = rest.prefix(while: isWanted)
        position = taken.endIndex
        return taken
    }

    mutating func takeLineEnd() -> Bool { take("\n") || take("\r\n") }

    mutating func skipBlanks() { _ = take { $0 == 32 || $0 == 9 } }

    /// Moves to the end of the line if only blanks and a comment come before it.
    mutating func skipComment() {
        skipBlanks()
        if take("#") { _ = take { !Self.isControl($0) } }
    }

    mutating func skipEmptyLines() {
        repeat { skipComment() } while takeLineEnd()
    }

    /// One part of a dotted key.
    mutating func key() throws(TOMLError) -> String {
        if take("\"") { return try string(until: "\"") }
        if take("'") { return try string(until: "'") }
        let name = take { $0.isAlphanumeric || "-_".utf8.contains($0) }
        guard !name.isEmpty else { throw error("expected a key") }
        return String(decoding: name, as: UTF8.self)
    }

    /// Nil if no quote comes next.
    mutating func string() throws(TOMLError) -> String? {
        for quotes in ["\"\"\"", "'''", "\"", "'"] where take(quotes) { return try string(until: quotes) }
        return nil
    }

    private mutating func string(until quotes: String) throws(TOMLError) -> String {
        let start = self
        let isMultiline = quotes.utf8.count == 3
        let quote = quotes.utf8.first ?? 0
        var text: [UInt8] = []
        if isMultiline { _ = takeLineEnd() }
        while !take(quotes) {
            if isMultiline, takeLineEnd() {
                text.append(10)
            } else if quote == UInt8(ascii: "\""), take("\\") {
                text += try escaped(mayEndLine: isMultiline)
            } else if let byte = rest.first, !Self.isControl(byte) {
                text.append(byte)
                position += 1
            } else {
                let isEnd = rest.isEmpty || takeLineEnd()
                throw isEnd ? start.error("the quote is not closed") : error("a string has a control character")
            }
        }
        // Up to two quotes before the closing ones belong to the text.
        for _ in 0..<2 where isMultiline && rest.first == quote {
            text.append(quote)
            position += 1
        }
        return String(decoding: text, as: UTF8.self)
    }

    /// The bytes that an escape stands for. The position is behind its backslash.
    private mutating func escaped(mayEndLine: Bool) throws(TOMLError) -> [UInt8] {
        if let byte = rest.first.flatMap({ Self.escapes[$0] }) {
            position += 1
            return [byte]
        }
        if let length = take("u") ? 4 : take("U") ? 8 : nil {
            let digits = rest.prefix(length)
            guard digits.count == length, digits.allSatisfy(\.isAlphanumeric),
                let scalar = UInt32(String(decoding: digits, as: UTF8.self), radix: 16).flatMap(Unicode.Scalar.init)
            else { throw error("an escape does not name a Unicode character") }
            position += length
            return Array(scalar.utf8)
        }
        let backslash = position - 1
        skipBlanks()
        guard mayEndLine, takeLineEnd() else {
            if isLenient, mayEndLine { return Array(bytes[backslash..<position]) }
            throw error("unknown escape. Write a backslash twice, or use single quotes")
        }
        repeat { skipBlanks() } while takeLineEnd()
        return []
    }

    private static func isControl(_ byte: UInt8) -> Bool { byte < 32 && byte != 9 || byte == 127 }
}
