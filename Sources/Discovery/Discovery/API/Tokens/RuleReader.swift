import HTTP
import Platform

/// Reads the language of Consul's rules: blocks and settings of HCL, which may also be written as JSON.
struct RuleReader {
    enum Limits {
        static let textBytes = 64 << 10
        static let depth = 8
        static let entries = 1_000
    }

    enum Value: Equatable {
        case text(String)
        case block([Entry])
    }

    /// `name = "value"`, or `name "label" { ... }`, which is a block in a block.
    struct Entry: Equatable {
        var name: String
        var value: Value
    }

    private let bytes: [UInt8]
    private var place = 0
    private var line = 1
    private var count = 0

    /// - Throws: `HTTPError` that names the line of a mistake.
    static func entries(of text: String) throws(HTTPError) -> [Entry] {
        var reader = RuleReader(bytes: Array(text.utf8))
        guard reader.bytes.count <= Limits.textBytes else {
            throw HTTPError(.contentTooLarge, "Rules must have at most \(Limits.textBytes) bytes")
        }
        try reader.skip()
        let isJSON = reader.take(UInt8(ascii: "{"))
        let entries = try reader.entries(depth: 0)
        if isJSON { try reader.expect(UInt8(ascii: "}")) }
        try reader.skip()
        guard reader.next == nil else { throw reader.mistake("a name") }
        return entries
    }

    private init(bytes: [UInt8]) { self.bytes = bytes }

    private var next: UInt8? { place < bytes.count ? bytes[place] : nil }

    private func mistake(_ wanted: String) -> HTTPError {
        let found = next.map { _ in "'\(String(decoding: bytes[place...].prefix(20), as: UTF8.self))'" } ?? "the end"
        return HTTPError.refusal("Invalid Rules: line \(line): expected \(wanted), not \(found)")
    }

    private mutating func take(_ byte: UInt8) -> Bool {
        guard next == byte else { return false }
        place += 1
        return true
    }

    private mutating func expect(_ byte: UInt8) throws(HTTPError) {
        try skip()
        guard take(byte) else { throw mistake("'\(Character(Unicode.Scalar(byte)))'") }
    }

    /// Passes over white space, commas and comments.
    private mutating func skip() throws(HTTPError) {
        while let byte = next {
            switch byte {
            case UInt8(ascii: "\n"):
                line += 1
                place += 1
            case UInt8(ascii: " "), UInt8(ascii: "\t"), UInt8(ascii: "\r"), UInt8(ascii: ","): place += 1
            case UInt8(ascii: "#"): skipLine()
            case UInt8(ascii: "/") where bytes[place...].starts(with: "//".utf8): skipLine()
            case UInt8(ascii: "/") where bytes[place...].starts(with: "/*".utf8):
                place += 2
                while !bytes[place...].starts(with: "*/".utf8) {
                    guard let byte = next else { throw mistake("'*/'") }
                    if byte == UInt8(ascii: "\n") { line += 1 }
                    place += 1
                }
                place += 2
            default: return
            }
        }
    }

    private mutating func skipLine() { while let byte = next, byte != UInt8(ascii: "\n") { place += 1 } }

    private mutating func entries(depth: Int) throws(HTTPError) -> [Entry] {
        var entries: [Entry] = []
        while true {
            try skip()
            guard let byte = next, byte != UInt8(ascii: "}") else { return entries }
            entries.append(Entry(name: try word(), value: try value(depth: depth + 1)))
        }
    }

    private mutating func value(depth: Int) throws(HTTPError) -> Value {
        count += 1
        guard depth <= Limits.depth, count <= Limits.entries else {
            throw HTTPError.refusal("Invalid Rules: line \(line): too many blocks")
        }
        try skip()
        if take(UInt8(ascii: "=")) || take(UInt8(ascii: ":")) {
            try skip()
            if next != UInt8(ascii: "{") { return .text(try word()) }
        }
        if take(UInt8(ascii: "{")) {
            let entries = try entries(depth: depth)
            try expect(UInt8(ascii: "}"))
            return .block(entries)
        }
        // The label of a block.
        guard next == UInt8(ascii: "\"") else { throw mistake("'=' or '{'") }
        return .block([Entry(name: try word(), value: try value(depth: depth + 1))])
    }

    /// A name, or text in quotes.
    private mutating func word() throws(HTTPError) -> String {
        if next == UInt8(ascii: "\"") { return try quoted() }
        let start = place
        while let byte = next, Self.isPartOfName(byte) { place += 1 }
        guard place > start else { throw mistake("a name or text in quotes") }
        return String(decoding: bytes[start..<place], as: UTF8.self)
    }

    private static func isPartOfName(_ byte: UInt8) -> Bool {
        switch byte {
        case 0x30...0x39, 0x41...0x5A, 0x61...0x7A, UInt8(ascii: "_"), UInt8(ascii: "-"), UInt8(ascii: "."): true
        default: false
        }
    }

    private mutating func quoted() throws(HTTPError) -> String {
        let start = place
        place += 1
        while let byte = next, byte != UInt8(ascii: "\""), byte != UInt8(ascii: "\n") {
            place += byte == UInt8(ascii: "\\") ? 2 : 1
        }
        guard next == UInt8(ascii: "\"") else {
            place = start
            throw mistake("text in quotes that end on the line")
        }
        place += 1
        // Escapes are those of JSON.
        guard let text = try? HTTPJSON.decode(String.self, from: Array(bytes[start..<place])) else {
            place = start
            throw mistake("text with the escapes of JSON")
        }
        return text
    }
}
