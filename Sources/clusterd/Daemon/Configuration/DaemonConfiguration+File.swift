import Platform

/// The configuration file, `clusterd.conf`: one `flag = value` on each line.
extension DaemonConfiguration {
    private static let fileByteLimit = 1 << 20

    /// Applies the flags in a file.
    mutating func read(file: String) throws {
        let bytes: [UInt8]
        do {
            bytes = try Files.read(file, limit: Self.fileByteLimit)
        } catch {
            throw ConfigurationError("--config \(file): \(error)")
        }
        let saved: SavedText
        do { saved = try SavedText(bytes) } catch { throw ConfigurationError("--config \(file): \(error)") }
        // All of it would be one line, and a comment if it begins with one.
        if bytes.contains(UInt8(ascii: "\r")), !bytes.contains(UInt8(ascii: "\n")) {
            throw ConfigurationError(
                "--config \(file): its lines end with CR alone, as on an old Mac. Save it with the line ends of Unix")
        }
        for (number, line) in saved.lines.enumerated() {
            if String(line.cut(byte: "#").before).trimmed.isEmpty { continue }
            let (before, after) = line.cut(byte: "=")
            let name = String(before).trimmed
            let place = "\(file), line \(number + 1)"
            guard !name.isEmpty, !name.contains(byte: "#"),
                let value = try Self.value(in: String(after ?? "").trimmed, at: place)
            else {
                throw ConfigurationError("\(place): expected 'flag = value', such as 'log-level = debug'")
            }
            guard let flag = Self.flags.first(where: { $0.name == name }) else {
                throw ConfigurationError("\(place): unknown flag \(name). Run 'clusterd --help' to list the flags")
            }
            // Flags without a value are meant for one start; a file would repeat them at each.
            guard flag.name != "config", flag.value != nil else {
                throw ConfigurationError("\(place): --\(flag.name) can only be used on the command line")
            }
            try flag.set(&self, value)
        }
    }

    /// The value in the text after `=`, without its quotes and a comment; nil if there is none.
    ///
    /// Between single or double quotes every character stands for itself, also `#` and the backslash.
    private static func value(in text: String, at place: String) throws -> String? {
        guard let quote = text.unicodeScalars.first, quote == "\"" || quote == "'" else {
            let value = String(text.cut(byte: "#").before).trimmed
            return value.isEmpty ? nil : value
        }
        let (value, rest) = Substring(text.unicodeScalars.dropFirst()).cut(byte: quote)
        guard let rest else { throw ConfigurationError("\(place): the closing \(quote) is missing") }
        guard String(rest.cut(byte: "#").before).trimmed.isEmpty else {
            throw ConfigurationError(
                "\(place): text follows the closing \(quote). Put the whole value in one pair of quotes")
        }
        return String(value)
    }
}
