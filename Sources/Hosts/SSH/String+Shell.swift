import Platform

extension String {
    /// The text as one word of a shell command. Backslashes stand outside the quotes, where sh and fish agree on them.
    package var quotedForShell: String {
        if !isEmpty, utf8.allSatisfy({ $0.isAlphanumeric || "-_./:".utf8.contains($0) }) { return self }
        let (quote, backslash) = (UInt8(ascii: "'"), UInt8(ascii: "\\"))
        let inner = utf8.flatMap { $0 == quote || $0 == backslash ? [quote, backslash, $0, quote] : [$0] }
        return String(decoding: [quote] + inner + [quote], as: UTF8.self)
    }
}
