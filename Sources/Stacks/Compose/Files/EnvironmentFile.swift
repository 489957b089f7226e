import Platform

/// The variables of a file such as `.env`: `NAME=value` or `NAME: value`, one a line.
///
/// Values in single quotes are taken as they are. Others may hold variables; in double quotes, `\n` and the like too. Both kinds of
/// quotes may span lines, which end with LF, CR LF or CR. A `#` after white space begins a comment. Sources: compose-spec, 05-services.md, env_file; compose-go, dotenv.
struct EnvironmentFile {
    struct Entry {
        var name: String
        /// Nil if the line is a name alone: the value is then that of the environment.
        var value: String?
        var place: Place
        /// The assignment as it is written; empty for a name alone.
        var text: [UInt8] = []
    }

    /// Bytes of one file.
    static let limit = 1 << 20

    private(set) var entries: [Entry] = []
    private(set) var notices: [Notice] = []

    private let file: String
    /// As they were saved, for values in quotes.
    private let saved: [UInt8]
    /// The same with LF for each CR that ends a line alone.
    private let bytes: [UInt8]
    private let isRaw: Bool
    private var position = 0
    private var line = 1
    /// Bytes that variables have expanded to. The limit applies to the whole file.
    private var interpolated = 0

    /// - Parameters:
    ///   - isRaw: values are taken as they are, quotes and dollar signs included.
    ///   - earlier: the variables of the files that were read before this one.
    ///   - variable: the environment. It takes precedence over earlier lines and files.
    init(
        _ bytes: [UInt8], file: String, isRaw: Bool = false, earlier: [String: String] = [:],
        variable: @escaping (String) -> String?
    ) throws(ComposeError) {
        self.file = file
        self.isRaw = isRaw
        saved = Array(SavedText.withoutMark(bytes))
        self.bytes = Self.withLineFeeds(saved)
        var isUTF8 = true
        do { _ = try SavedText(bytes) } catch {
            guard error != .utf16 else { throw ComposeError("\(error)", at: Place(file: file, line: 1)) }
            isUTF8 = false
        }
        var known = earlier
        while let name = try nextName() {
            let place = place
            guard isSeparator(current) else {
                entries.append(Entry(name: name, value: nil, place: place))
                continue
            }
            let separator = position
            position += 1
            let value: String
            if isRaw {
                value = text(takeLine())
            } else {
                let (raw, isLiteral) = try nextValue()
                value = isLiteral ? raw : try expand(raw, known: known, variable, at: place)
            }
            known[name] = value
            let assignment = Array(name.utf8) + saved[separator..<min(position, saved.count)]
            entries.append(Entry(name: name, value: value, place: place, text: assignment))
        }
        // Comments may have any encoding.
        let isDamaged = { (entry: Entry) in (entry.name + (entry.value ?? "")).unicodeScalars.contains("\u{FFFD}") }
        if !isUTF8, let entry = entries.first(where: isDamaged) {
            throw ComposeError("the variable \(entry.name) is not UTF-8. Save the file as UTF-8", at: entry.place)
        }
    }

    private static func withLineFeeds(_ bytes: [UInt8]) -> [UInt8] {
        let (carriageReturn, lineFeed) = (UInt8(ascii: "\r"), UInt8(ascii: "\n"))
        return bytes.indices.map { index in
            bytes[index] == carriageReturn && bytes[(index + 1)...].first != lineFeed ? lineFeed : bytes[index]
        }
    }

    private var place: Place { Place(file: file, line: line) }
    private var current: UInt8? { position < bytes.count ? bytes[position] : nil }

    private mutating func expand(
        _ text: String, known: [String: String], _ variable: @escaping (String) -> String?, at place: Place
    ) throws(ComposeError) -> String {
        var interpolation = Interpolation { variable($0) ?? known[$0] }
        interpolation.written = interpolated
        do {
            let value = try interpolation.expand(text)
            interpolated = interpolation.written
            for name in interpolation.missing {
                notices.append(
                    Notice(
                        "the variable \(name) has no value, so '$\(name)' becomes empty. "
                            + "Put the value in single quotes to keep it as it is", at: place))
            }
            return value
        } catch {
            throw ComposeError(error.message, at: place)
        }
    }

    /// The next name, with the position behind it; nil at the end.
    private mutating func nextName() throws(ComposeError) -> String? {
        while true {
            skipBlanks()
            switch current {
            case nil: return nil
            case UInt8(ascii: "\n"):
                position += 1
                line += 1
            case UInt8(ascii: "#"): _ = takeLine()
            default:
                var name = takeName()
                if name == "export", current == UInt8(ascii: " ") || current == UInt8(ascii: "\t") {
                    skipBlanks()
                    name = takeName()
                }
                skipBlanks()
                let isEnd = current == nil || current == UInt8(ascii: "\n") || current == UInt8(ascii: "#")
                guard !name.isEmpty, isEnd || isSeparator(current) else {
                    throw ComposeError("expected NAME=VALUE", at: place)
                }
                return name
            }
        }
    }

    private mutating func takeName() -> String {
        let start = position
        while let byte = current, byte > 0x20, !isSeparator(byte) { position += 1 }
        return text(bytes[start..<position])
    }

    /// Whether the value begins behind this byte.
    private func isSeparator(_ byte: UInt8?) -> Bool {
        byte == UInt8(ascii: "=") || (byte == UInt8(ascii: ":") && !isRaw)
    }

    /// The value behind the separator, and whether it is to be taken as it is.
    private mutating func nextValue() throws(ComposeError) -> (String, isLiteral: Bool) {
        skipBlanks()
        guard let quote = current, quote == UInt8(ascii: "'") || quote == UInt8(ascii: "\"") else {
            let rest = takeLine()
            let comment = rest.indices.first { index in
                // The byte before the value is the separator or a blank.
                rest[index] == UInt8(ascii: "#") && bytes[index - 1] <= 0x20
            }
            return (text(rest[..<(comment ?? rest.endIndex)]).trimmed, false)
        }
        let value = try takeQuoted(quote)
        skipBlanks()
        guard current == nil || current == UInt8(ascii: "\n") || current == UInt8(ascii: "#") else {
            throw ComposeError("unexpected text after the closing quote", at: place)
        }
        return (value, quote == UInt8(ascii: "'"))
    }

    private mutating func takeQuoted(_ quote: UInt8) throws(ComposeError) -> String {
        let start = place
        var value: [UInt8] = []
        position += 1
        while let byte = current {
            position += 1
            if byte == quote { return text(value[...]) }
            if byte == UInt8(ascii: "\n") { line += 1 }
            guard byte == UInt8(ascii: "\\"), let next = current else {
                value.append(saved[position - 1])
                continue
            }
            if next == quote {
                value.append(next)
            } else if quote == UInt8(ascii: "\""), let meaning = Self.escapes[next] {
                value += meaning.utf8
            } else if quote == UInt8(ascii: "\""), let character = octal(at: position) {
                value += character.utf8
                position += 3
            } else if next == UInt8(ascii: "\\") {
                // The second backslash does not escape the closing quote.
                value += [byte, next]
            } else {
                value.append(byte)
                continue
            }
            position += 1
        }
        throw ComposeError("the quote is not closed", at: start)
    }

    /// Characters behind a backslash in double quotes. `$$` is a `$` that begins no variable.
    private static let escapes: [UInt8: String] = [
        UInt8(ascii: "n"): "\n", UInt8(ascii: "r"): "\r", UInt8(ascii: "t"): "\t", UInt8(ascii: "\\"): "\\",
        UInt8(ascii: "$"): "$$", UInt8(ascii: "a"): "\u{7}", UInt8(ascii: "b"): "\u{8}", UInt8(ascii: "f"): "\u{C}",
        UInt8(ascii: "v"): "\u{B}",
    ]

    /// The character that `0` and three octal digits stand for, as `0123` for `S`.
    private func octal(at start: Int) -> String? {
        let digits = bytes[start...].prefix(4)
        guard digits.count == 4, digits.first == UInt8(ascii: "0"), digits.allSatisfy(\.isDigit),
            let number = UInt8(text(digits), radix: 8)
        else { return nil }
        return String(UnicodeScalar(number))
    }

    private mutating func skipBlanks() {
        while let byte = current, byte <= 0x20, byte != UInt8(ascii: "\n") { position += 1 }
    }

    /// The rest of the line, without its end.
    private mutating func takeLine() -> ArraySlice<UInt8> {
        let start = position
        while let byte = current, byte != UInt8(ascii: "\n") { position += 1 }
        let rest = bytes[start..<position]
        return rest.last == UInt8(ascii: "\r") ? rest.dropLast() : rest
    }

    private func text(_ bytes: ArraySlice<UInt8>) -> String { String(decoding: bytes, as: UTF8.self) }
}

extension Project {
    /// The variables of a file such as `.env`, as Compose reads them. Names without a value are left out.
    ///
    /// - Throws: `ComposeError` that names the line.
    public static func variables(in bytes: [UInt8], file: String) throws(ComposeError) -> [(
        name: String, value: String
    )] {
        try EnvironmentFile(bytes, file: file) { _ in nil }.entries.compactMap { entry in
            entry.value.map { (entry.name, $0) }
        }
    }
}
