/// The code that header fields may be written in (RFC 7541, section 5.2 and appendix B).
///
/// It is canonical: symbols with codes of one length have consecutive codes, in their own order. So the lengths tell all.
struct HuffmanCode: Sendable {
    static let standard = HuffmanCode()

    private static let lengths: [UInt8] = [
        13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28, 28, 28, 28, 28,
        28, 28, 28, 28, 6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6, 5, 5, 5, 6, 6, 6, 6, 6, 6, 6, 7, 8, 15,
        6, 12, 10, 13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6,
        15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5, 6, 7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13, 28, 20, 22,
        20, 20, 22, 22, 22, 23, 22, 23, 23, 23, 23, 23, 24, 23, 24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23,
        23, 24, 22, 21, 20, 22, 22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22, 21, 23, 22, 23, 23, 20, 22,
        22, 22, 23, 22, 22, 23, 26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25, 19, 21, 26, 27, 27, 26,
        27, 24, 21, 21, 26, 26, 28, 27, 27, 27, 20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25, 24, 24, 26, 23, 26, 27,
        26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26, 30,
    ]
    private static let endOfString = 256

    /// Symbols with codes of one length.
    private struct Group {
        var firstCode: UInt32 = 0
        var symbols: [Int] = []
    }

    /// By the length of their codes.
    private let groups: [Group]

    private init() {
        var groups = [Group](repeating: Group(), count: 31)
        for (symbol, length) in Self.lengths.enumerated() { groups[Int(length)].symbols.append(symbol) }
        for length in 1..<groups.count {
            groups[length].firstCode = (groups[length - 1].firstCode + UInt32(groups[length - 1].symbols.count)) << 1
        }
        self.groups = groups
    }

    /// Nil if the bytes are no text in this code.
    func decode(_ bytes: ArraySlice<UInt8>) -> [UInt8]? {
        var (text, code, length) = ([UInt8](), UInt32(0), 0)
        for byte in bytes {
            for shift in (0..<8).reversed() {
                code = code << 1 | UInt32(byte >> UInt8(shift) & 1)
                length += 1
                guard length < groups.count else { return nil }
                guard code >= groups[length].firstCode,
                    case let place = Int(code - groups[length].firstCode), place < groups[length].symbols.count
                else { continue }
                let symbol = groups[length].symbols[place]
                guard symbol != Self.endOfString else { return nil }
                text.append(UInt8(symbol))
                (code, length) = (0, 0)
            }
        }
        // What is left fills the last byte: ones, fewer than eight.
        return length < 8 && code == (1 << UInt32(length)) - 1 ? text : nil
    }
}
