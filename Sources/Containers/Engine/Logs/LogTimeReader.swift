import Platform

/// Reads the times of log lines. Most lines are from the same second as the one before, and then only the digits behind it are read.
struct LogTimeReader {
    /// `2026-11-27T00:00:00.` of `2026-11-27T00:00:00.000000001+00:00`, as conmon writes it.
    private static let second = 20
    private static let digits = 9
    private static let limit = 64

    /// The last time that was read as a whole.
    private var text: [UInt8] = []
    private var seconds: Int64 = 0

    /// Nil for what is no time.
    mutating func read(_ time: ArraySlice<UInt8>) -> Timestamp? {
        let fraction = time.startIndex + Self.second
        let offset = fraction + Self.digits
        if time.count == text.count, time.count > Self.second + Self.digits,
            time[..<fraction].elementsEqual(text[..<Self.second]),
            time[offset...].elementsEqual(text[(Self.second + Self.digits)...]),
            let nanoseconds = Self.number(time[fraction..<offset])
        {
            return Timestamp(seconds: seconds, nanoseconds: nanoseconds)
        }
        guard time.count <= Self.limit, let whole = Timestamp(String(decoding: time, as: UTF8.self)) else { return nil }
        let hasDigits = time.count > Self.second + Self.digits && Self.number(time[fraction..<offset]) != nil
        text = hasDigits && time[fraction - 1] == UInt8(ascii: ".") ? Array(time) : []
        seconds = whole.seconds
        return whole
    }

    private static func number(_ digits: ArraySlice<UInt8>) -> Int32? {
        var value: Int32 = 0
        for digit in digits {
            guard (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(digit) else { return nil }
            value = value * 10 + Int32(digit - UInt8(ascii: "0"))
        }
        return value
    }
}
