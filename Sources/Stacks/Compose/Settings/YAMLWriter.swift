import Platform
import YAML

/// Writes settings as YAML that reads back as the same.
enum YAMLWriter {
    /// - Parameter escapesDollars: whether a `$` is doubled, so that it begins no variable.
    static func text(of setting: Setting, escapesDollars: Bool = true) -> String {
        var lines: [String] = []
        write(setting, indent: 0, prefix: "", escapesDollars, &lines)
        return lines.joined(separator: "\n") + "\n"
    }

    /// - Parameter prefix: what stands before the value in its first line: `name:` or `-`.
    private static func write(
        _ setting: Setting, indent: Int, prefix: String, _ escapesDollars: Bool, _ lines: inout [String]
    ) {
        let margin = String(repeating: " ", count: indent)
        func add(_ value: String) { lines.append(margin + (prefix.isEmpty ? value : "\(prefix) \(value)")) }
        switch setting.content {
        case .scalar where setting.change == .reset: add("!reset null")
        case .scalar(let scalar): add(Self.scalar(scalar, escapesDollars))
        case .list(let list):
            if list.isEmpty { return add("[]") }
            if !prefix.isEmpty { lines.append(margin + prefix) }
            let column = indent + (prefix.isEmpty ? 0 : 2)
            for entry in list {
                var below: [String] = []
                write(entry, indent: column + 2, prefix: "", escapesDollars, &below)
                // The dash takes two of the spaces before the first line.
                below[0] = String(repeating: " ", count: column) + "- " + below[0].dropFirst(column + 2)
                lines += below
            }
        case .fields(let fields):
            if fields.isEmpty { return add("{}") }
            if !prefix.isEmpty { lines.append(margin + prefix) }
            for (key, value) in fields.entries {
                let name = self.scalar(YAMLScalar(key, isPlain: false), false) + ":"
                write(value, indent: indent + (prefix.isEmpty ? 0 : 2), prefix: name, escapesDollars, &lines)
            }
        }
    }

    private static func scalar(_ scalar: YAMLScalar, _ escapesDollars: Bool) -> String {
        guard case .string = scalar.value else { return scalar.value == .null ? "null" : scalar.text }
        if isPlain(scalar.text) { return scalar.text }
        let quoted = JSON.quoted(scalar.text)
        return escapesDollars
            ? quoted.split(byte: "$", omittingEmptySubsequences: false).joined(separator: "$$") : quoted
    }

    /// Whether all programs take the text for a string without quotes, those of YAML 1.1 too.
    private static func isPlain(_ text: String) -> Bool {
        guard let first = text.utf8.first, first.isLetter || first == UInt8(ascii: "/"),
            YAMLScalar(text, isPlain: true).value == .string(text), !formerBooleans.contains(text.lowercased())
        else { return false }
        return text.utf8.allSatisfy { $0.isAlphanumeric || "_-./@=+,%".utf8.contains($0) }
    }

    private static let formerBooleans: Set<String> = ["y", "n", "yes", "no", "on", "off"]

}
