import HTTP
import Platform

/// The words, values and signs of a filter expression.
struct FilterLexer {
    enum Token: Equatable {
        /// `Service.Meta["version"]`: a selector, one of the language's words, or a value without quotes.
        case word([String], text: String)
        /// In quotes, or a number.
        case value(String)
        case open, close, equal, notEqual

        /// A single word such as `and`.
        func isWord(_ word: String) -> Bool {
            if case .word(_, let text) = self { text == word } else { false }
        }
    }

    private let bytes: [UInt8]
    private var place = 0
    /// Where the last token begins.
    private var start = 0

    init(_ text: String) { bytes = Array(text.utf8) }

    private var byte: UInt8? { place < bytes.count ? bytes[place] : nil }

    /// Nil at the end.
    mutating func next() throws(HTTPError) -> Token? {
        skipSpace()
        start = place
        guard let byte else { return nil }
        switch byte {
        case UInt8(ascii: "("):
            place += 1
            return .open
        case UInt8(ascii: ")"):
            place += 1
            return .close
        case UInt8(ascii: "="), UInt8(ascii: "!"):
            guard place + 1 < bytes.count, bytes[place + 1] == UInt8(ascii: "=") else { throw mistake("'==' or '!='") }
            place += 2
            return byte == UInt8(ascii: "=") ? .equal : .notEqual
        case UInt8(ascii: "\""), UInt8(ascii: "`"): return .value(try quoted())
        case UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"): return .value(number())
        case _ where byte.isLetter: return try word()
        default: throw mistake("a name or a value")
        }
    }

    /// Says what should stand where the last token begins.
    func mistake(_ expected: String) -> HTTPError {
        HTTPError(.badRequest, "the filter is invalid: \(expected) expected at byte \(start + 1)")
    }

    private mutating func skipSpace() {
        while let byte, [0x20, 0x09, 0x0a, 0x0d].contains(byte) { place += 1 }
    }

    private mutating func number() -> String {
        let start = place
        place += 1
        while let byte, byte.isDigit || byte == UInt8(ascii: ".") { place += 1 }
        return String(decoding: bytes[start..<place], as: UTF8.self)
    }

    private mutating func word() throws(HTTPError) -> Token {
        let start = place
        var path = [name()]
        while let byte {
            if byte == UInt8(ascii: ".") {
                place += 1
                guard let next = self.byte, next.isLetter else { throw mistake("a name") }
                path.append(name())
            } else if byte == UInt8(ascii: "[") {
                place += 1
                skipSpace()
                guard let quote = self.byte, [UInt8(ascii: "\""), UInt8(ascii: "`")].contains(quote) else {
                    throw mistake("a key in quotes")
                }
                path.append(try quoted())
                skipSpace()
                guard self.byte == UInt8(ascii: "]") else { throw mistake("']'") }
                place += 1
            } else {
                break
            }
        }
        return .word(path, text: String(decoding: bytes[start..<place], as: UTF8.self))
    }

    private mutating func name() -> String {
        let start = place
        while let byte,
            byte.isLetter || byte.isDigit || byte == UInt8(ascii: "_") || byte == UInt8(ascii: "/")
        {
            place += 1
        }
        return String(decoding: bytes[start..<place], as: UTF8.self)
    }

    /// Between backquotes as it is, between double quotes with Go's escapes.
    private mutating func quoted() throws(HTTPError) -> String {
        let quote = bytes[place]
        place += 1
        var text: [UInt8] = []
        while let byte, byte != quote {
            place += 1
            guard byte == UInt8(ascii: "\\"), quote == UInt8(ascii: "\"") else {
                text.append(byte)
                continue
            }
            guard let escaped = self.byte else { break }
            place += 1
            switch escaped {
            case UInt8(ascii: "\\"), UInt8(ascii: "\""): text.append(escaped)
            case UInt8(ascii: "n"): text.append(0x0a)
            case UInt8(ascii: "r"): text.append(0x0d)
            case UInt8(ascii: "t"): text.append(0x09)
            default: throw mistake("one of \\\\ \\\" \\n \\r \\t")
            }
        }
        guard byte == quote else { throw mistake("a closing quotation mark") }
        place += 1
        return String(decoding: text, as: UTF8.self)
    }
}
