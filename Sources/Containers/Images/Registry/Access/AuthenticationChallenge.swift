/// How a server wants to be shown who asks: one challenge of a `WWW-Authenticate` field (RFC 9110, 11.6.1).
struct AuthenticationChallenge: Hashable, Sendable {
    /// Bytes of one field, and challenges of one answer, that are looked at.
    private static let fieldLimit = 16 << 10
    private static let countLimit = 16

    /// Lower case: "bearer", "basic".
    var scheme: String
    /// Names in lower case.
    var parameters: [String: String] = [:]

    /// All challenges in an answer's fields. What cannot be read is left out.
    static func all(in fields: [String]) -> [AuthenticationChallenge] {
        var found: [AuthenticationChallenge] = []
        for field in fields where field.utf8.count <= fieldLimit {
            var reader = Reader(bytes: Array(field.utf8)[...])
            while found.count < countLimit, reader.read(into: &found) {}
        }
        return found
    }

    /// Reads words, `name=value` and `name="quoted value"`, with commas between them.
    private struct Reader {
        var bytes: ArraySlice<UInt8>

        /// Takes the next word or parameter; false at the end.
        mutating func read(into found: inout [AuthenticationChallenge]) -> Bool {
            bytes = bytes.drop { $0 == UInt8(ascii: ",") || $0 == UInt8(ascii: " ") || $0 == 9 }
            let word = take { $0 != UInt8(ascii: "=") && $0 != UInt8(ascii: ",") && $0 != UInt8(ascii: " ") && $0 != 9 }
            guard !word.isEmpty else {
                // A stray `=`.
                return bytes.popFirst() != nil
            }
            let name = String(decoding: word, as: UTF8.self).lowercased()
            let rest = bytes.drop { $0 == UInt8(ascii: " ") }
            guard rest.first == UInt8(ascii: "=") else {
                let isName = word.allSatisfy { $0 == UInt8(ascii: "-") || ($0 | 0x20) >= 0x61 && ($0 | 0x20) <= 0x7A }
                if isName { found.append(AuthenticationChallenge(scheme: name)) }
                return true
            }
            bytes = rest.dropFirst().drop { $0 == UInt8(ascii: " ") }
            let value = value()
            if !found.isEmpty { found[found.count - 1].parameters[name] = value }
            return true
        }

        private mutating func value() -> String {
            guard bytes.first == UInt8(ascii: "\"") else {
                return String(decoding: take { $0 != UInt8(ascii: ",") && $0 != UInt8(ascii: " ") }, as: UTF8.self)
            }
            bytes.removeFirst()
            var value: [UInt8] = []
            while let byte = bytes.popFirst(), byte != UInt8(ascii: "\"") {
                if byte == UInt8(ascii: "\\"), let escaped = bytes.popFirst() {
                    value.append(escaped)
                } else {
                    value.append(byte)
                }
            }
            return String(decoding: value, as: UTF8.self)
        }

        private mutating func take(while isPart: (UInt8) -> Bool) -> ArraySlice<UInt8> {
            let part = bytes.prefix(while: isPart)
            bytes = bytes.dropFirst(part.count)
            return part
        }
    }
}
