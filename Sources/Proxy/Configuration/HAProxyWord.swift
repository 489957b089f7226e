import Platform

/// Users' text as one word of HAProxy's configuration.
enum HAProxyWord {
    /// Writes every byte that could have a meaning as `\xNN`.
    static func literal(_ text: String) -> String {
        text.isEmpty ? "\"\"" : escaping(text) { $0.isAlphanumeric || "-._/:".utf8.contains($0) }
    }

    /// A pattern for `-m bin`. In a condition, HAProxy takes the word `}` as syntax however it is escaped.
    static func bytes(_ text: String) -> String { Digest.hex(Array(text.utf8)) }

    /// `literal` for a place where HAProxy reads a format, in which `%` begins an expression.
    static func format(_ text: String) -> String {
        literal(text.split(byte: "%", omittingEmptySubsequences: false).joined(separator: "%%"))
    }

    /// A regular expression that matches the text and nothing else. It still has to pass `literal`.
    static func pattern(_ text: some StringProtocol) -> String { escaping(String(text), except: \.isAlphanumeric) }

    private static func escaping(_ text: String, except isPlain: (UInt8) -> Bool) -> String {
        let bytes = text.utf8.flatMap { isPlain($0) ? [$0] : Array("\\x\(Digest.hex([$0]))".utf8) }
        return String(decoding: bytes, as: UTF8.self)
    }
}
