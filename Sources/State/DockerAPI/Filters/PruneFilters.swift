public import Platform

/// Filters of a request to remove unused objects. It spares younger ones (`until`) and those with other labels.
public struct PruneFilters: Sendable {
    private static let units: [UInt8: Double] = [
        UInt8(ascii: "s"): 1, UInt8(ascii: "m"): 60, UInt8(ascii: "h"): 3_600,
    ]

    public let filters: QueryFilters
    private let until: Timestamp?

    /// Reads the request's `filters`, which may have others that are `known`.
    ///
    /// - Throws: `.invalid` for a filter that is not known, or makes no sense.
    public init(
        _ text: String?, besides known: Set<String> = [], now: Timestamp = WallClock.now()
    ) throws(OptionRefusal) {
        filters = try QueryFilters(text, known: known.union(["until", "label", "label!"]))
        guard let values = filters["until"] else {
            until = nil
            return
        }
        guard values.count == 1, let instant = Self.instant(values[0], now: now) else {
            throw .invalid(
                "invalid filter 'until=\(values.joined(separator: " ").prefix(100))': it must be a time or a duration")
        }
        until = instant
    }

    /// `10m` or `1h30m` before now, seconds since 1970, RFC 3339, or a shorter date.
    static func instant(_ text: String, now: Timestamp) -> Timestamp? {
        if let instant = LogTime.parse(text) ?? LogTime.date(text) { return instant }
        var (seconds, number) = (0.0, "")
        for byte in text.utf8 {
            if let unit = units[byte], let count = Double(number) {
                seconds += count * unit
                number = ""
            } else {
                number.append(Character(UnicodeScalar(byte)))
            }
        }
        guard number.isEmpty, !text.isEmpty, seconds >= 0, seconds < 1e10 else { return nil }
        return Timestamp(seconds: now.seconds - Int64(seconds), nanoseconds: now.nanoseconds)
    }

    /// Whether an object may go.
    public func match(createdAt: Timestamp, labels: [String: String]) -> Bool {
        (until.map { createdAt <= $0 } ?? true) && filters.matchLabels(labels) && !filters.excludeLabels(labels)
    }
}
