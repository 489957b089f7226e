/// Kinds of ASCII characters, and texts as bytes.
enum ByteText {
    static func isSpace(_ byte: UInt8) -> Bool { byte == 0x20 || (0x09...0x0D).contains(byte) }

    static func trimmed(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        let start = text.drop(while: isSpace)
        guard let last = start.lastIndex(where: { !isSpace($0) }) else { return start.prefix(0) }
        return start[...last]
    }
}

/// Splits a text at spaces outside of quotes. The words keep their quotes and escapes.
enum ShellWords {
    static func split(_ text: String, escape: UInt8) -> [String] {
        var (words, word, quote, isEscaped) = ([String](), [UInt8](), UInt8?.none, false)
        for byte in text.utf8 {
            if isEscaped {
                isEscaped = false
            } else if byte == escape, quote != UInt8(ascii: "'") {
                isEscaped = true
            } else if let open = quote {
                if byte == open { quote = nil }
            } else if byte == UInt8(ascii: "'") || byte == UInt8(ascii: "\"") {
                quote = byte
            } else if ByteText.isSpace(byte) {
                if !word.isEmpty { words.append(String(decoding: word, as: UTF8.self)) }
                word = []
                continue
            }
            word.append(byte)
        }
        if !word.isEmpty { words.append(String(decoding: word, as: UTF8.self)) }
        return words
    }
}
