import Platform

/// A piece of a template between braces.
struct TemplateToken: Sendable, Equatable {
    enum Kind: Sendable, Equatable {
        /// A keyword, a function, or `true`, `false` and `nil`.
        case word(String)
        /// `$name`; the name is empty for `$` alone.
        case variable(String)
        /// `.Name`
        case field(String)
        case dot
        case text(String)
        case number(TemplateValue)
        /// `|`, `(`, `)`, `,`, `=` or `:=`
        case symbol(String)
    }

    var kind: Kind
    var place: TemplatePlace
    /// Whether it follows the one before without a space: `$x.Name` and not `$x .Name`.
    var isAttached: Bool
}

/// Splits a template into text and actions, which stand between `{{` and `}}`.
struct TemplateLexer {
    enum Piece: Equatable {
        case text(String)
        case action([TemplateToken], TemplatePlace)
    }

    private let bytes: [UInt8]
    private let dialect: TemplateDialect
    private var position = 0
    private var place = TemplatePlace()

    /// - Throws: `TemplateMistake` for an action without an end, or something in one that has no meaning.
    static func pieces(of text: String, _ dialect: TemplateDialect) throws(TemplateMistake) -> [Piece] {
        var lexer = TemplateLexer(bytes: Array(text.utf8), dialect: dialect)
        return try lexer.run()
    }

    private init(bytes: [UInt8], dialect: TemplateDialect) {
        self.bytes = bytes
        self.dialect = dialect
    }

    private mutating func run() throws(TemplateMistake) -> [Piece] {
        var pieces: [Piece] = []
        var trims = false
        while position < bytes.count {
            var text = takeText()
            if trims { text = text.drop(while: Self.isSpace) }
            trims = false
            guard position < bytes.count else {
                append(text, to: &pieces)
                break
            }
            let start = place
            advance(2)
            // `{{- ` takes the white space before it away, ` -}}` what is behind it.
            if peek(0) == UInt8(ascii: "-"), peek(1).map(Self.isSpace) == true {
                while let last = text.last, Self.isSpace(last) { text.removeLast() }
                advance(1)
            }
            append(text, to: &pieces)
            let tokens = try takeAction(start, &trims)
            if let tokens { pieces.append(.action(tokens, start)) }
        }
        return pieces
    }

    private func append(_ text: ArraySlice<UInt8>, to pieces: inout [Piece]) {
        guard !text.isEmpty else { return }
        let text = String(decoding: text, as: UTF8.self)
        pieces.append(.text(dialect.isArgument ? text.replacing("\\t", with: "\t").replacing("\\n", with: "\n") : text))
    }

    private mutating func takeText() -> ArraySlice<UInt8> {
        let start = position
        while position < bytes.count, !starts(with: "{{") { advance(1) }
        return bytes[start..<position]
    }

    /// - Returns: nil for a comment.
    private mutating func takeAction(
        _ start: TemplatePlace, _ trims: inout Bool
    ) throws(TemplateMistake) -> [TemplateToken]? {
        var tokens: [TemplateToken] = []
        var isAttached = false
        var isComment = false
        while position < bytes.count {
            if starts(with: "}}") {
                advance(2)
                return isComment ? nil : tokens
            }
            if Self.isSpace(bytes[position]) {
                advance(1)
                isAttached = false
                if starts(with: "-}}") {
                    advance(3)
                    trims = true
                    return isComment ? nil : tokens
                }
                continue
            }
            if starts(with: "/*"), tokens.isEmpty {
                while position < bytes.count, !starts(with: "*/") { advance(1) }
                advance(2)
                isComment = true
                continue
            }
            if isComment { throw TemplateMistake(place: place, message: "a comment must fill the whole action") }
            let begin = place
            tokens.append(TemplateToken(kind: try takeKind(), place: begin, isAttached: isAttached))
            isAttached = true
        }
        throw TemplateMistake(place: start, message: "'{{' has no '}}'")
    }

    private mutating func takeKind() throws(TemplateMistake) -> TemplateToken.Kind {
        let byte = bytes[position]
        switch byte {
        case UInt8(ascii: "\""), UInt8(ascii: "`"): return .text(try takeQuoted(byte))
        case UInt8(ascii: "$"):
            advance(1)
            return .variable(takeName())
        case UInt8(ascii: "."):
            advance(1)
            let name = dialect.isArgument ? takeFormatField() : takeName()
            return name.isEmpty ? .dot : .field(name)
        case UInt8(ascii: "|"), UInt8(ascii: "("), UInt8(ascii: ")"), UInt8(ascii: ","), UInt8(ascii: "="):
            advance(1)
            return .symbol(String(Unicode.Scalar(byte)))
        case UInt8(ascii: ":") where peek(1) == UInt8(ascii: "="):
            advance(2)
            return .symbol(":=")
        case 0x30...0x39, UInt8(ascii: "-"), UInt8(ascii: "+"): return .number(try takeNumber())
        default:
            let name = takeName()
            if !name.isEmpty { return .word(name) }
            throw TemplateMistake(place: place, message: "'\(character)' has no meaning here")
        }
    }

    private mutating func takeName() -> String {
        let start = position
        while let byte = peek(0), Self.isLetter(byte) || (position > start && byte.isDigit) {
            advance(1)
        }
        return String(decoding: bytes[start..<position], as: UTF8.self)
    }

    /// Names of labels, networks and columns have signs that Go's names cannot have, as `my-label` and `%CPU` do.
    private mutating func takeFormatField() -> String {
        let start = position
        while let byte = peek(0), !Self.isSpace(byte), !".|)".utf8.contains(byte), !starts(with: "}}") { advance(1) }
        let name = String(decoding: bytes[start..<position], as: UTF8.self)
        // A dot without a name behind it is ignored.
        while !name.isEmpty, starts(with: "..") || starts(with: ".}}") || starts(with: ". ") { advance(1) }
        return name
    }

    private mutating func takeNumber() throws(TemplateMistake) -> TemplateValue {
        let (start, begin) = (position, place)
        advance(1)
        while let byte = peek(0), Self.isLetter(byte) || byte.isDigit || byte == UInt8(ascii: ".") {
            advance(1)
        }
        let text = String(decoding: bytes[start..<position], as: UTF8.self)
        if let number = Int64(text) { return .integer(number) }
        if let number = Double(text), number.isFinite { return .number(number) }
        throw TemplateMistake(place: begin, message: "'\(text)' is not a number")
    }

    /// Text in quotes, with Go's escapes; or between back quotes, as it is.
    private mutating func takeQuoted(_ quote: UInt8) throws(TemplateMistake) -> String {
        let begin = place
        advance(1)
        var text: [UInt8] = []
        while let byte = peek(0), byte != quote {
            guard quote == UInt8(ascii: "`") || byte != UInt8(ascii: "\n") else { break }
            advance(1)
            guard byte == UInt8(ascii: "\\"), quote != UInt8(ascii: "`") else {
                text.append(byte)
                continue
            }
            switch peek(0) {
            case UInt8(ascii: "n"): text.append(0x0a)
            case UInt8(ascii: "t"): text.append(0x09)
            case UInt8(ascii: "r"): text.append(0x0d)
            case UInt8(ascii: "\\"), UInt8(ascii: "\""), UInt8(ascii: "'"): text.append(bytes[position])
            default:
                throw TemplateMistake(
                    place: place,
                    message: "only \\n, \\t, \\r, \\\" and \\\\ may follow a backslash. `...` takes text as it is")
            }
            advance(1)
        }
        guard peek(0) == quote else { throw TemplateMistake(place: begin, message: "the text has no closing quote") }
        advance(1)
        return String(decoding: text, as: UTF8.self)
    }

    // MARK: Bytes

    private func peek(_ ahead: Int) -> UInt8? { position + ahead < bytes.count ? bytes[position + ahead] : nil }

    private func starts(with text: StaticString) -> Bool {
        guard position + text.utf8CodeUnitCount <= bytes.count else { return false }
        return (0..<text.utf8CodeUnitCount).allSatisfy { bytes[position + $0] == text.utf8Start[$0] }
    }

    private var character: Character {
        String(decoding: bytes[position..<min(position + 16, bytes.count)], as: UTF8.self).first ?? " "
    }

    private mutating func advance(_ count: Int) {
        for _ in 0..<count where position < bytes.count {
            if bytes[position] == UInt8(ascii: "\n") {
                place = TemplatePlace(line: place.line + 1, column: 1)
            } else if peek(1).map({ $0 & 0xc0 == 0x80 }) != true {
                // Not within a character.
                place.column += 1
            }
            position += 1
        }
    }

    private static func isSpace(_ byte: UInt8) -> Bool { byte == 0x20 || (0x09...0x0d).contains(byte) }

    private static func isLetter(_ byte: UInt8) -> Bool {
        byte.isLetter || byte == UInt8(ascii: "_")
    }
}
