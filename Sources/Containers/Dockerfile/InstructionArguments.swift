import Platform

/// The text behind an instruction's name: flags, then words, a text or JSON.
struct InstructionArguments {
    typealias Problem = InstructionParser.Problem

    /// In upper case.
    let name: String
    /// Without the flags once they are taken.
    var text: ArraySlice<UInt8>
    let escape: UInt8
    private var flags: [(name: String, value: String?)] = []
    /// The names that the instruction has asked for.
    private let known = Known()

    private final class Known {
        var names: Set<String> = []
    }

    init(name: String, text: ArraySlice<UInt8>, escape: UInt8) {
        self.name = name
        self.text = text
        self.escape = escape
    }

    var string: String { String(decoding: text, as: UTF8.self) }
    /// Split at spaces outside of quotes, which are kept.
    var words: [String] { ShellWords.split(string, escape: escape) }

    // MARK: Flags

    /// Takes `--name=value` and `--name` from the beginning of the text.
    mutating func takeFlags() throws(Problem) {
        while text.starts(with: "--".utf8) {
            var (word, place, quote) = ([UInt8](), text.startIndex, UInt8?.none)
            while place < text.endIndex {
                let byte = text[place]
                if let open = quote {
                    if byte == open { quote = nil } else { word.append(byte) }
                } else if ByteText.isSpace(byte) {
                    break
                } else if byte == UInt8(ascii: "'") || byte == UInt8(ascii: "\"") {
                    quote = byte
                } else if byte == escape, place + 1 < text.endIndex {
                    place += 1
                    word.append(text[place])
                } else {
                    word.append(byte)
                }
                place += 1
            }
            text = ByteText.trimmed(text[place...])
            guard word.count > 2 else { return }
            let (name, value) = InstructionParser.pair(String(decoding: word.dropFirst(2), as: UTF8.self))
            flags.append((name, value))
        }
    }

    func values(_ name: String) throws(Problem) -> [String] {
        known.names.insert(name)
        var result: [String] = []
        for flag in flags where flag.name == name {
            guard let value = flag.value else { throw Problem("missing a value on flag: \(name)") }
            result.append(value)
        }
        return result
    }

    func value(_ name: String) throws(Problem) -> String? {
        let values = try values(name)
        guard values.count <= 1 else { throw Problem("duplicate flag specified: \(name)") }
        return values.first
    }

    func isSet(_ name: String) throws(Problem) -> Bool {
        known.names.insert(name)
        guard let flag = flags.last(where: { $0.name == name }) else { return false }
        guard let value = flag.value else { return true }
        guard let isSet = Self.boolean(value) else { throw Problem("--\(name) must be true or false, not '\(value)'") }
        return isSet
    }

    static func boolean(_ text: String) -> Bool? {
        switch text.lowercased() {
        case "true", "1", "t": true
        case "false", "0", "f": false
        default: nil
        }
    }

    /// Nanoseconds of `1m30s`.
    func duration(_ name: String) throws(Problem) -> Int64? {
        guard let text = try value(name) else { return nil }
        guard let nanoseconds = GoDuration.nanoseconds(text) else {
            throw Problem("--\(name) must be a duration such as 30s, not '\(text.prefix(40))'")
        }
        return nanoseconds
    }

    func refuseOtherFlags() throws(Problem) {
        guard let other = flags.first(where: { !known.names.contains($0.name) }) else { return }
        throw Problem("\(name) has no flag --\(other.name.prefix(80))")
    }

    // MARK: Words

    /// The words of a JSON array; nil if the text is none, which is then taken as it is.
    func json() throws(Problem) -> [String]? {
        guard text.first == UInt8(ascii: "[") else { return nil }
        let data = Array(text)
        if let words = try? JSON.decode([String].self, from: data) { return words }
        guard (try? JSON.decode([Anything].self, from: data)) == nil else {
            throw Problem("when using JSON array syntax, arrays must be comprised of strings only")
        }
        return nil
    }

    private struct Anything: Decodable {
        init(from decoder: any Decoder) {}
    }

    func command() throws(Problem) -> DockerfileInstruction.CommandText {
        if let words = try json() { return .init(words: words, isForShell: false) }
        return .init(words: text.isEmpty ? [] : [string], isForShell: !text.isEmpty)
    }
}

/// Durations as Go writes them: `1h30m`, `1.5s`, `300ms`.
enum GoDuration {
    private static let units: [(name: String, nanoseconds: Double)] = [
        ("ns", 1), ("us", 1e3), ("µs", 1e3), ("ms", 1e6), ("s", 1e9), ("m", 60e9), ("h", 3_600e9),
    ]

    static func nanoseconds(_ text: String) -> Int64? {
        if text == "0" { return 0 }
        var (rest, total) = (text.utf8[...], 0.0)
        guard !rest.isEmpty else { return nil }
        while !rest.isEmpty {
            let number = rest.prefix { $0.isDigit || $0 == UInt8(ascii: ".") }
            let after = rest[number.endIndex...]
            let unit = after.prefix { !$0.isDigit && $0 != UInt8(ascii: ".") }
            guard let value = Double(Substring(number)),
                let factor = units.first(where: { $0.name.utf8.elementsEqual(unit) })?.nanoseconds
            else { return nil }
            total += value * factor
            rest = after[unit.endIndex...]
        }
        return total < 9e18 ? Int64(total) : nil
    }
}
