/// Turns what a program wrote into what a person sees, so that a search finds what its results show.
enum PlainText {
    private static let escape: UInt8 = 0x1B

    /// The line without the carriage return of a terminal and without control sequences such as colours (ECMA-48, 5.4), as valid UTF-8.
    /// Nil if that changes nothing.
    static func of(_ line: UnsafeBufferPointer<UInt8>) -> [UInt8]? {
        guard line.last == UInt8(ascii: "\r") || line.contains(where: { $0 == escape || $0 >= 0x80 }) else {
            return nil
        }
        var (plain, rest) = ([UInt8](), line[...])
        while rest.last == UInt8(ascii: "\r") { rest.removeLast() }
        while let byte = rest.popFirst() {
            if byte == escape, rest.first == UInt8(ascii: "[") {
                let end = rest.dropFirst().drop { (0x20...0x3F).contains($0) }
                if let last = end.first, last >= 0x40, last <= 0x7E {
                    rest = end.dropFirst()
                    continue
                }
            }
            plain.append(byte)
        }
        return Array(String(decoding: plain, as: UTF8.self).utf8)
    }
}
