/// Amounts with their units, as users write them.
public enum Quantity {
    private static let times: [(suffix: String, nanoseconds: Double)] = [
        ("ns", 1), ("us", 1e3), ("µs", 1e3), ("ms", 1e6), ("s", 1e9), ("m", 60e9), ("h", 3600e9), ("d", 86_400e9),
    ]

    /// Nanoseconds of `1m30s`, `500ms`, `1.5h`, `2d` or `0`; nil for anything else, also for what 64 bits do not hold.
    public static func nanoseconds(_ text: String) -> Int64? {
        if text == "0" { return 0 }
        guard !text.isEmpty, text.utf8.count <= 64 else { return nil }
        var rest = text[...]
        var sum = 0.0
        while !rest.isEmpty {
            guard let number = takeNumber(&rest) else { return nil }
            let suffix = rest.prefix { !isPartOfNumber($0) }
            guard let unit = times.first(where: { $0.suffix == suffix }) else { return nil }
            rest = rest.dropFirst(suffix.count)
            sum += number * unit.nanoseconds
        }
        return sum < 9.2e18 ? Int64(sum.rounded()) : nil
    }

    /// Bytes of `512M`, `2 GB`, `1.5GiB` or `1024`: units count by 1,024, as for Docker's memory limits. Nil for anything else.
    public static func bytes(_ text: String) -> Int64? {
        guard text.utf8.count <= 64 else { return nil }
        var rest = text[...]
        guard let number = takeNumber(&rest) else { return nil }
        var unit = rest.drop { $0 == " " }.lowercased()[...]
        if unit.hasSuffix("ib") { unit = unit.dropLast(2) } else if unit.hasSuffix("b") { unit = unit.dropLast() }
        guard let power = ["", "k", "m", "g", "t", "p"].firstIndex(of: unit) else { return nil }
        var bytes = number
        for _ in 0..<power { bytes *= 1024 }
        return bytes < 9.2e18 ? Int64(bytes) : nil
    }

    private static func takeNumber(_ text: inout Substring) -> Double? {
        let digits = text.prefix(while: isPartOfNumber)
        text = text.dropFirst(digits.count)
        return Double(digits)
    }

    private static func isPartOfNumber(_ character: Character) -> Bool {
        character.isASCII && (character.isNumber || character == ".")
    }
}
