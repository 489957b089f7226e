/// A JSON object in a file, with a checksum as its first member: one that a disk has changed is not taken for what was written.
///
/// Readers that know nothing of it see one more member. A file that a person or a tool has written anew has none that counts.
public enum ChecksummedJSON {
    private static let start = Array(#"{"checksum":""#.utf8)
    private static let digits = 8
    private static let zeros = [UInt8](repeating: UInt8(ascii: "0"), count: digits)

    /// The object's text with the checksum in it. The object has a member, and no white space before its brace.
    public static func adding(to object: some Collection<UInt8>) -> [UInt8] {
        let rest = Array("\",".utf8) + object.dropFirst()
        return start + checksum(start + zeros + rest) + rest
    }

    /// False if the text has a checksum, and is not what it was made of.
    public static func isWhole(_ text: [UInt8]) -> Bool {
        guard text.starts(with: start), text.count >= start.count + digits else { return true }
        let place = start.count..<start.count + digits
        var plain = text
        plain.replaceSubrange(place, with: zeros)
        return text[place].elementsEqual(checksum(plain))
    }

    /// CRC32C, in hexadecimal digits.
    private static func checksum(_ text: [UInt8]) -> [UInt8] {
        let number = String(CRC32C.checksum(text), radix: 16)
        return Array((String(repeating: "0", count: digits - number.utf8.count) + number).utf8)
    }
}
