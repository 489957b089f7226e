/// Splits a command line into words as a shell does: by white space, with quotes and backslashes, and nothing else.
enum CommandWords {
    /// Nil if a quote is not closed.
    static func split(_ text: String) -> [String]? {
        var words: [[UInt8]] = []
        var word: [UInt8]?
        var quote: UInt8?
        var isEscaped = false
        for byte in text.utf8 {
            if isEscaped {
                // In double quotes, a backslash stands for itself before most characters.
                if quote == UInt8(ascii: "\""), !"\"\\$`".utf8.contains(byte) { word?.append(UInt8(ascii: "\\")) }
                word?.append(byte)
                isEscaped = false
            } else if byte == UInt8(ascii: "\\"), quote != UInt8(ascii: "'") {
                word = word ?? []
                isEscaped = true
            } else if let open = quote {
                if byte == open { quote = nil } else { word?.append(byte) }
            } else if byte == UInt8(ascii: "'") || byte == UInt8(ascii: "\"") {
                quote = byte
                word = word ?? []
            } else if byte <= 0x20 {
                if let complete = word { words.append(complete) }
                word = nil
            } else {
                if word == nil { word = [] }
                word?.append(byte)
            }
        }
        guard quote == nil, !isEscaped else { return nil }
        if let word { words.append(word) }
        return words.map { String(decoding: $0, as: UTF8.self) }
    }
}
