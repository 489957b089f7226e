import DockerAPI
import Platform

/// Replaces variables in a word of a Dockerfile, and takes quotes and escapes away.
///
/// Source: Dockerfile reference, "Environment replacement"; buildkit, frontend/dockerfile/shell/lex.go.
package struct WordExpansion {
    /// Why a word cannot be used.
    package struct Problem: Error, Equatable, CustomStringConvertible {
        package let description: String
    }

    /// Substitutions in each other.
    private static let depthLimit = 50
    /// Bytes that one word may become.
    private static let byteLimit = 1 << 20

    let escape: UInt8
    /// Leaves `$name` as it is.
    var keepsVariables = false
    /// Leaves quotes and escapes as they are.
    var keepsQuotes = false
    /// As the shell reads a here-document: quotes are text, and only `$`, a backquote and the escape itself are escaped.
    var isDocument = false
    let value: (String) -> String?

    package init(
        escape: UInt8, keepsVariables: Bool = false, keepsQuotes: Bool = false, isDocument: Bool = false,
        _ value: @escaping (String) -> String?
    ) {
        self.escape = escape
        self.keepsVariables = keepsVariables
        self.keepsQuotes = keepsQuotes
        self.isDocument = isDocument
        self.value = value
    }

    package func expand(_ word: String) throws(Problem) -> String {
        var reader = Reader(bytes: Array(word.utf8))
        return String(decoding: try text(&reader, until: nil), as: UTF8.self)
    }

    private struct Reader {
        let bytes: [UInt8]
        var place = 0
        var depth = 0
        /// All that was put anywhere: a variable that is named often grows much.
        var written = 0

        var next: UInt8? { place < bytes.count ? bytes[place] : nil }
        mutating func take() -> UInt8? {
            defer { place += 1 }
            return next
        }
    }

    private static let (single, double, dollar) = (UInt8(ascii: "'"), UInt8(ascii: "\""), UInt8(ascii: "$"))

    private func text(_ reader: inout Reader, until end: UInt8?) throws(Problem) -> [UInt8] {
        var result: [UInt8] = []
        while let byte = reader.next {
            if byte == end {
                reader.place += 1
                return result
            }
            reader.place += 1
            switch byte {
            case Self.single where !isDocument: result += try singleQuoted(&reader)
            case Self.double where !isDocument: result += try doubleQuoted(&reader)
            case Self.dollar: result += try variable(&reader)
            case escape where isDocument:
                if let next = reader.next, [Self.dollar, UInt8(ascii: "`"), escape].contains(next) {
                    reader.place += 1
                    result.append(next)
                } else {
                    result.append(byte)
                }
            case escape:
                if keepsQuotes { result.append(byte) }
                if let next = reader.take() { result.append(next) }
            default: result.append(byte)
            }
        }
        if let end { throw Problem(description: "syntax error: missing '\(UnicodeScalar(end))'") }
        return result
    }

    private func singleQuoted(_ reader: inout Reader) throws(Problem) -> [UInt8] {
        var result: [UInt8] = keepsQuotes ? [Self.single] : []
        while let byte = reader.take() {
            guard byte == Self.single else {
                result.append(byte)
                continue
            }
            return keepsQuotes ? result + [byte] : result
        }
        throw Problem(description: "unexpected end of statement while looking for matching single-quote")
    }

    private func doubleQuoted(_ reader: inout Reader) throws(Problem) -> [UInt8] {
        var result: [UInt8] = keepsQuotes ? [Self.double] : []
        while let byte = reader.take() {
            if byte == Self.double { return keepsQuotes ? result + [byte] : result }
            if byte == Self.dollar {
                result += try variable(&reader)
            } else if byte == escape, let next = reader.next, [Self.double, Self.dollar, escape].contains(next) {
                // Others keep their escape.
                if keepsQuotes { result.append(byte) }
                result.append(next)
                reader.place += 1
            } else {
                result.append(byte)
            }
        }
        throw Problem(description: "unexpected end of statement while looking for matching double-quote")
    }

    // MARK: Variables

    private func name(_ reader: inout Reader) -> String {
        let start = reader.place
        guard let first = reader.next else { return "" }
        let isWord = { (byte: UInt8) in byte.isAlphanumeric || byte == UInt8(ascii: "_") }
        if first.isDigit {
            while let byte = reader.next, byte.isDigit { reader.place += 1 }
        } else if isWord(first) {
            while let byte = reader.next, isWord(byte) { reader.place += 1 }
        } else if Array("@*#?-$!0".utf8).contains(first) {
            reader.place += 1
        }
        return String(decoding: reader.bytes[start..<reader.place], as: UTF8.self)
    }

    /// Expands a variable behind a `$`, which is read already.
    private func variable(_ reader: inout Reader) throws(Problem) -> [UInt8] {
        if keepsVariables { return [Self.dollar] }
        reader.depth += 1
        defer { reader.depth -= 1 }
        guard reader.depth <= Self.depthLimit else {
            throw Problem(description: "too many nested substitutions")
        }
        let result: [UInt8]
        if reader.next == UInt8(ascii: "{") {
            reader.place += 1
            result = try substitution(&reader)
        } else {
            let name = name(&reader)
            result = name.isEmpty ? [Self.dollar] : Array((value(name) ?? "").utf8)
        }
        reader.written += result.count
        guard reader.written <= Self.byteLimit else {
            throw Problem(description: "the word becomes longer than \(Self.byteLimit) bytes")
        }
        return result
    }

    /// `${name}` and its modifiers, from the name on.
    private func substitution(_ reader: inout Reader) throws(Problem) -> [UInt8] {
        let name = name(&reader)
        guard !name.isEmpty else { throw Problem(description: "syntax error: bad substitution") }
        let current = value(name)
        guard var modifier = reader.take() else { throw Problem(description: "syntax error: missing '}'") }
        if modifier == UInt8(ascii: "}") { return Array((current ?? "").utf8) }
        let treatsEmptyAsUnset = modifier == UInt8(ascii: ":")
        if treatsEmptyAsUnset { modifier = reader.take() ?? 0 }
        let isSet = current.map { !$0.isEmpty || !treatsEmptyAsUnset } ?? false
        switch modifier {
        case UInt8(ascii: "-"):
            let word = try text(&reader, until: UInt8(ascii: "}"))
            return isSet ? Array((current ?? "").utf8) : word
        case UInt8(ascii: "+"):
            let word = try text(&reader, until: UInt8(ascii: "}"))
            return isSet ? word : []
        case UInt8(ascii: "?"):
            let word = String(decoding: try text(&reader, until: UInt8(ascii: "}")), as: UTF8.self)
            guard !isSet else { return Array((current ?? "").utf8) }
            let reason = "is not allowed to be \(current == nil ? "unset" : "empty")"
            throw Problem(description: "\(name): \(word.isEmpty ? reason : word)")
        case UInt8(ascii: "#") where !treatsEmptyAsUnset, UInt8(ascii: "%") where !treatsEmptyAsUnset:
            return try cut(current ?? "", modifier, &reader)
        case UInt8(ascii: "/") where !treatsEmptyAsUnset: return try replace(in: current ?? "", &reader)
        default:
            let shown = String(decoding: [modifier], as: UTF8.self)
            throw Problem(description: "unsupported modifier (\(shown)) in substitution of \(name)")
        }
    }

    /// Bytes of a pattern.
    private static let patternLimit = 200

    /// The pattern up to a byte, its quotes taken away and its escapes kept.
    private func pattern(_ reader: inout Reader, until end: UInt8) throws(Problem) -> Glob {
        let bytes = try WordExpansion(escape: escape, keepsQuotes: true, value).text(&reader, until: end)
        let plain = bytes.filter { $0 != Self.single && $0 != Self.double }.map {
            $0 == escape ? UInt8(ascii: "\\") : $0
        }
        guard plain.count <= Self.patternLimit, let pattern = Glob(plain) else {
            throw Problem(description: "syntax error: bad pattern")
        }
        return pattern
    }

    /// `#` and `##` cut the shortest and the longest match from the beginning, `%` and `%%` from the end.
    private func cut(_ text: String, _ modifier: UInt8, _ reader: inout Reader) throws(Problem) -> [UInt8] {
        let isLongest = reader.next == modifier
        if isLongest { reader.place += 1 }
        let pattern = try pattern(&reader, until: UInt8(ascii: "}"))
        let scalars = Array(text.unicodeScalars)
        let isAtEnd = modifier == UInt8(ascii: "%")
        let lengths = isAtEnd ? pattern.reversed().prefixes(of: scalars.reversed()) : pattern.prefixes(of: scalars)
        guard let length = isLongest ? lengths.last : lengths.first else { return Array(text.utf8) }
        return Self.bytes(isAtEnd ? scalars.dropLast(length) : scalars.dropFirst(length))
    }

    /// Characters of a text in which a pattern is replaced.
    private static let replacementLimit = 1_000

    /// `/pattern/text` replaces the first match, `//pattern/text` all.
    private func replace(in text: String, _ reader: inout Reader) throws(Problem) -> [UInt8] {
        let isForAll = reader.next == UInt8(ascii: "/")
        if isForAll { reader.place += 1 }
        let pattern = try pattern(&reader, until: UInt8(ascii: "/"))
        let replacement = try self.text(&reader, until: UInt8(ascii: "}"))
        var (rest, result, count) = (Array(text.unicodeScalars)[...], [UInt8](), 0)
        guard rest.count <= Self.replacementLimit else {
            throw Problem(description: "a text of more than \(Self.replacementLimit) characters cannot be searched")
        }
        while let first = rest.first {
            if isForAll || count == 0, let length = pattern.prefixes(of: rest).last, length > 0 {
                result += replacement
                rest = rest.dropFirst(length)
                count += 1
            } else {
                result += Self.bytes([first])
                rest = rest.dropFirst()
            }
        }
        return result
    }

    private static func bytes(_ scalars: some Sequence<Unicode.Scalar>) -> [UInt8] {
        var text = String.UnicodeScalarView()
        text.append(contentsOf: scalars)
        return Array(String(text).utf8)
    }
}
