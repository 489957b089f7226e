import Platform

/// The values that are written without quotes or brackets: booleans, numbers, dates and times.
enum TOMLWord {
    private typealias Bytes = ArraySlice<UInt8>

    /// Nil if the word is none of them.
    static func value(of word: ArraySlice<UInt8>) -> TOMLValue? {
        let text = String(decoding: word, as: UTF8.self)
        if let flag = Bool(text) { return .boolean(flag) }
        if isTime(word) { return .time(text) }
        let plain = String(decoding: word.filter { $0 != UInt8(ascii: "_") }, as: UTF8.self)
        for (prefix, radix) in [("0x", 16), ("0o", 8), ("0b", 2)] where word.starts(with: prefix.utf8) {
            guard areDigits(word.dropFirst(2), \.isAlphanumeric) else { return nil }
            return Int64(plain.dropFirst(2), radix: radix).map { .integer($0) }
        }
        let unsigned = withoutSign(word)
        if ["inf", "nan"].contains(where: { unsigned.elementsEqual($0.utf8) }) {
            return Double(text).map { .float($0) }
        }
        let parts = unsigned.split(maxSplits: 1, omittingEmptySubsequences: false) { "eE".utf8.contains($0) }
        let digits = parts[0].split(separator: UInt8(ascii: "."), maxSplits: 1, omittingEmptySubsequences: false)
        guard (digits + parts.dropFirst().map(withoutSign)).allSatisfy({ areDigits($0, \.isDigit) }),
            digits[0].count == 1 || digits[0].first != UInt8(ascii: "0")
        else { return nil }
        return parts.count + digits.count == 2 ? Int64(plain).map { .integer($0) } : Double(plain).map { .float($0) }
    }

    /// Whether the word is `YYYY-MM-DD`, and that day exists.
    static func isDate(_ word: ArraySlice<UInt8>) -> Bool {
        guard let date = numbers(in: word, like: "0000-00-00"), (1...12).contains(date[1]) else { return false }
        let isLeapYear = date[0] % 4 == 0 && (date[0] % 100 != 0 || date[0] % 400 == 0)
        return (1...[31, isLeapYear ? 29 : 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31][date[1] - 1]).contains(date[2])
    }

    private static func withoutSign(_ word: Bytes) -> Bytes {
        word.first.map { "+-".utf8.contains($0) } == true ? word.dropFirst() : word
    }

    /// An underscore must stand between two digits.
    private static func areDigits(_ word: Bytes, _ isDigit: (UInt8) -> Bool) -> Bool {
        word.split(separator: UInt8(ascii: "_"), omittingEmptySubsequences: false).allSatisfy {
            !$0.isEmpty && $0.allSatisfy(isDigit)
        }
    }

    /// The forms of RFC 3339, section 5.6, also without the offset, the date or the time.
    private static func isTime(_ word: Bytes) -> Bool {
        var rest = word
        let hasDate = isDate(word.prefix(10))
        if hasDate {
            guard let separator = word.dropFirst(10).first else { return true }
            guard "Tt ".utf8.contains(separator) else { return false }
            rest = word.dropFirst(11)
        }
        guard let time = numbers(in: rest.prefix(8), like: "00:00:00"), time[0] < 24, time[1] < 60, time[2] <= 60
        else { return false }
        rest = rest.dropFirst(8)
        if rest.first == UInt8(ascii: "."), rest.dropFirst().first?.isDigit == true {
            rest = rest.dropFirst().drop(while: \.isDigit)
        }
        guard hasDate, let sign = rest.first else { return rest.isEmpty }
        guard "+-".utf8.contains(sign) else { return rest.count == 1 && "Zz".utf8.contains(sign) }
        return numbers(in: rest.dropFirst(), like: "00:00").map { $0[0] < 24 && $0[1] < 60 } ?? false
    }

    /// The numbers of a word that has a digit wherever the pattern has one, and its other characters.
    private static func numbers(in word: Bytes, like pattern: String) -> [Int]? {
        guard word.elementsEqual(pattern.utf8, by: { $1.isDigit ? $0.isDigit : $0 == $1 }) else { return nil }
        return word.split { !$0.isDigit }.map { $0.reduce(0) { $0 * 10 + Int($1 - 48) } }
    }
}
