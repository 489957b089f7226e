import Platform

/// Replaces variables in text: `$NAME`, `${NAME}`, `${NAME:-default}`, `${NAME:?message}` and `${NAME:+replacement}`, also without
/// the colon, which stands for "or empty". Words may hold variables themselves. `$$` is one `$`, and a `$` that begins no variable stays.
///
/// Sources: compose-spec, 12-interpolation.md; compose-go, template.
struct Interpolation {
    /// Why a text cannot be read.
    struct Problem: Error {
        let message: String
    }

    enum Limits {
        static let depth = 20
        /// Bytes of all texts together: a short one may stand for a long one many times.
        static let bytes = 32 << 20
    }

    let value: (String) -> String?
    /// Variables that were needed and have no value, as of the last text.
    private(set) var missing: [String] = []
    /// Bytes that all texts have become so far.
    var written = 0

    init(value: @escaping (String) -> String?) { self.value = value }

    mutating func expand(_ text: String) throws(Problem) -> String {
        missing = []
        guard text.contains(byte: "$") else { return text }
        return String(decoding: try expand(Array(text.utf8)[...], depth: 0), as: UTF8.self)
    }

    /// The names of the variables that decide what a text becomes.
    func variables(in text: String) -> Set<String> {
        var names: Set<String> = []
        var probe = Interpolation { name in
            names.insert(name)
            return value(name)
        }
        _ = try? probe.expand(text)
        return names
    }

    private mutating func expand(_ text: ArraySlice<UInt8>, depth: Int) throws(Problem) -> [UInt8] {
        guard depth <= Limits.depth else {
            throw Problem(message: "variables are nested deeper than \(Limits.depth) levels")
        }
        var result: [UInt8] = []
        var rest = text
        while let dollar = rest.firstIndex(of: UInt8(ascii: "$")) {
            let before = result.count
            result += rest[..<dollar]
            rest = rest[(dollar + 1)...]
            if rest.first == UInt8(ascii: "$") {
                result.append(UInt8(ascii: "$"))
                rest = rest.dropFirst()
            } else if rest.first == UInt8(ascii: "{") {
                guard let end = Self.end(of: rest) else { throw Problem(message: "'${' without '}'") }
                result += try substitute(rest[(rest.startIndex + 1)..<end], depth: depth)
                rest = rest[(end + 1)...]
            } else {
                let name = name(at: rest)
                result += name.isEmpty ? [UInt8(ascii: "$")] : lookUp(name)
                rest = rest[name.endIndex...]
            }
            try count(result.count - before)
        }
        return result + rest
    }

    private mutating func count(_ bytes: Int) throws(Problem) {
        written += bytes
        guard written <= Limits.bytes else {
            throw Problem(message: "the values of variables are longer than \(Limits.bytes) bytes together")
        }
    }

    /// Replaces the text between the braces: a name, and what to do with or without its value.
    private mutating func substitute(_ text: ArraySlice<UInt8>, depth: Int) throws(Problem) -> [UInt8] {
        let name = name(at: text)
        guard !name.isEmpty else {
            throw Problem(message: "'${\(Self.shown(text))}' does not begin with the name of a variable")
        }
        var rest = text[name.endIndex...]
        guard !rest.isEmpty else { return lookUp(name) }
        let countsEmpty = rest.first == UInt8(ascii: ":")
        if countsEmpty { rest = rest.dropFirst() }
        let word = rest.dropFirst()
        let known = value(String(decoding: name, as: UTF8.self))
        let hasValue = known.map { !countsEmpty || !$0.isEmpty } ?? false
        switch rest.first {
        case UInt8(ascii: "-"): return hasValue ? Array((known ?? "").utf8) : try expand(word, depth: depth + 1)
        case UInt8(ascii: "+"): return hasValue ? try expand(word, depth: depth + 1) : []
        case UInt8(ascii: "?"):
            guard !hasValue else { return Array((known ?? "").utf8) }
            let reason = Self.shown(try expand(word, depth: depth + 1)[...])
            throw Problem(
                message: "the variable \(Self.shown(name)) must have a value" + (reason.isEmpty ? "" : ": \(reason)"))
        default:
            throw Problem(
                message: "'${\(Self.shown(text))}' is not supported. After the name may be :-, -, :?, ?, :+ or +")
        }
    }

    private mutating func lookUp(_ name: ArraySlice<UInt8>) -> [UInt8] {
        let name = String(decoding: name, as: UTF8.self)
        guard let value = value(name) else {
            missing.append(name)
            return []
        }
        return Array(value.utf8)
    }

    /// The name at the beginning of a text; empty if there is none.
    private func name(at text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        let name = text.prefix { $0.isAlphanumeric || $0 == 95 }
        if let first = name.first, first.isDigit { return name.prefix(0) }
        return name
    }

    /// The brace that closes the one at the beginning, or the last one if the braces are not balanced.
    private static func end(of text: ArraySlice<UInt8>) -> Int? {
        var depth = 0
        for index in text.indices {
            if text[index] == UInt8(ascii: "{") { depth += 1 }
            if text[index] == UInt8(ascii: "}") { depth -= 1 }
            if depth == 0 { return index }
        }
        return text.lastIndex(of: UInt8(ascii: "}"))
    }

    private static func shown(_ bytes: ArraySlice<UInt8>) -> String {
        String(decoding: bytes.prefix(200), as: UTF8.self)
    }
}
