import Model

/// How a chat service takes text: what must be escaped, and how long a message may be. Pure.
struct ChatStyle {
    private static let ellipsis: Unicode.Scalar = "…"

    /// The most that all lines of a message may have, with their line breaks, in the unit of `length`.
    private let limit: Int
    private let length: (String) -> Int
    private let escape: (Unicode.Scalar) -> String

    private init(
        limit: Int, length: @escaping (String) -> Int = { $0.utf16.count },
        escape: @escaping (Unicode.Scalar) -> String = { String($0) }
    ) {
        self.limit = limit
        self.length = length
        self.escape = escape
    }

    /// Nil for the formats without a limit.
    init?(_ format: AlertReceiver.Format) {
        switch format {
        case .webhook, .mail, .alertmanager, .ping: return nil
        // Mattermost takes 16,383 characters, Slack more. Unescaped, a task's error could mention everybody with <!channel>.
        case .slack: self.init(limit: 16_000, escape: { ["&": "&amp;", "<": "&lt;", ">": "&gt;"][$0] ?? String($0) })
        // ntfy turns a body of more than 4,096 bytes into an attachment.
        case .ntfy: self.init(limit: 4_000, length: { $0.utf8.count })
        // Discord always reads Markdown. With escaped slashes it makes no links, in which it would show the backslashes.
        case .discord:
            self.init(limit: 2_000, escape: { ("\\`*_~|[]</".unicodeScalars.contains($0) ? "\\" : "") + String($0) })
        case .telegram: self.init(limit: 4_096)
        // Teams takes about 28 KB for the whole card. This leaves room for its markup, and for JSON's escapes of every byte.
        case .teams: self.init(limit: 10_000, length: { $0.utf8.count })
        }
    }

    /// The escaped lines that fit into one message, from the first on. A line that is too long by itself is cut.
    func fit(_ lines: [String]) -> [String] {
        var fitted: [String] = []
        var used = -1
        for line in lines.lazy.map(shortened) {
            used += length(line) + 1
            guard used <= limit else { break }
            fitted.append(line)
        }
        return fitted
    }

    private func shortened(_ line: String) -> String {
        let pieces = line.unicodeScalars.map(escape)
        guard length(pieces.joined()) > limit else { return pieces.joined() }
        var used = length(String(Self.ellipsis))
        let kept = pieces.prefix { piece in
            used += length(piece)
            return used <= limit
        }
        return kept.joined() + String(Self.ellipsis)
    }
}
