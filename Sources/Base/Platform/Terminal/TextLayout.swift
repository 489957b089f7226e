/// Help text laid out for a terminal of 80 columns.
public enum TextLayout {
    private static let lineWidth = 80
    /// The narrowest that a second column gets, also where the first one is too wide.
    private static let narrowest = 24

    /// Terms and their descriptions in two columns.
    public static func aligned(_ rows: [(String, String)]) -> String {
        let width = rows.map(\.0.count).max() ?? 0
        return rows.map { term, text in
            let gap = String(repeating: " ", count: width + 2 - term.count)
            return "  " + term + gap + wrapped(text, indent: width + 4) + "\n"
        }.joined()
    }

    /// Breaks text between words; all lines but the first are indented.
    public static func wrapped(_ text: String, indent: Int = 0) -> String {
        let room = max(lineWidth - indent, narrowest)
        var lines = [""]
        for word in text.split(byte: " ") {
            let last = lines[lines.count - 1]
            if last.isEmpty {
                lines[lines.count - 1] = String(word)
            } else if last.count + 1 + word.count <= room {
                lines[lines.count - 1] += " \(word)"
            } else {
                lines.append(String(word))
            }
        }
        return lines.joined(separator: "\n" + String(repeating: " ", count: indent))
    }
}
