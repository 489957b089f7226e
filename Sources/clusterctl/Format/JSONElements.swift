import APIClient

/// Cuts a JSON array into its elements while its bytes come in, so that a long one is never held as a whole.
///
/// It looks at brackets, commas and text alone. What an element says is for its reader.
struct JSONElements {
    struct Element: Equatable {
        /// JSON without white space at its ends.
        var bytes: [UInt8]
        /// Where it begins, from 1 on.
        var line: Int
    }

    struct Mistake: Error, Equatable, CustomStringConvertible {
        var line: Int
        var message: String
        var description: String { "line \(line): \(message)" }
    }

    private enum Place { case before, element, text, escape, between, after }

    /// Bytes of one element.
    private let limit: Int
    private var place = Place.before
    private var depth = 0
    private var line = 1
    private var current: [UInt8] = []
    private var currentLine = 1
    private var isFirst = true

    init(limit: Int) { self.limit = limit }

    /// - Returns: the elements that are complete by now.
    mutating func take(_ bytes: [UInt8]) throws(Mistake) -> [Element] {
        var elements: [Element] = []
        for byte in bytes {
            if let element = try take(byte) { elements.append(element) }
            if byte == UInt8(ascii: "\n") { line += 1 }
        }
        return elements
    }

    /// - Throws: where the array is not complete.
    func finish() throws(Mistake) {
        if place != .after { throw mistake(place == .before ? "there is no JSON array" : "the array has no end") }
    }

    private func mistake(_ message: String) -> Mistake { Mistake(line: line, message: message) }

    private mutating func take(_ byte: UInt8) throws(Mistake) -> Element? {
        let isSpace = byte == 0x20 || (0x09...0x0d).contains(byte)
        switch place {
        case .before, .after:
            if isSpace { return nil }
            guard place == .before, byte == UInt8(ascii: "[") else {
                throw mistake(place == .before ? "a JSON array must begin with '['" : "there is more after the array")
            }
            place = .between
        case .between:
            if isSpace { return nil }
            if byte == UInt8(ascii: "]"), isFirst {
                place = .after
                return nil
            }
            (place, depth, currentLine, isFirst) = (.element, 0, line, false)
            return try element(byte)
        case .element: return try element(byte)
        case .text:
            try keep(byte)
            if byte == UInt8(ascii: "\"") { place = .element }
            if byte == UInt8(ascii: "\\") { place = .escape }
        case .escape:
            try keep(byte)
            place = .text
        }
        return nil
    }

    private mutating func element(_ byte: UInt8) throws(Mistake) -> Element? {
        switch byte {
        case UInt8(ascii: ",") where depth == 0, UInt8(ascii: "]") where depth == 0:
            while let last = current.last, last <= 0x20 { current.removeLast() }
            guard !current.isEmpty else { throw mistake("an element is missing") }
            defer { current = [] }
            place = byte == UInt8(ascii: ",") ? .between : .after
            return Element(bytes: current, line: currentLine)
        case UInt8(ascii: "\""): place = .text
        case UInt8(ascii: "{"), UInt8(ascii: "["): depth += 1
        case UInt8(ascii: "}"), UInt8(ascii: "]"):
            guard depth > 0 else { throw mistake("there is one bracket too many") }
            depth -= 1
        default: break
        }
        try keep(byte)
        return nil
    }

    private mutating func keep(_ byte: UInt8) throws(Mistake) {
        guard current.count < limit else {
            throw Mistake(line: currentLine, message: "an entry is longer than \(ByteSize.decimal(Int64(limit)))")
        }
        current.append(byte)
    }
}
