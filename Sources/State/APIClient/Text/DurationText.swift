package import Platform

/// Durations as users write them and as Docker prints them.
package enum DurationText {
    /// Nanoseconds of `1m30s`; see `Quantity`.
    package static func parse(_ text: String) -> Int64? { Quantity.nanoseconds(text) }

    /// `1m30s`, `250ms`: nanoseconds as users write them, without rounding.
    package static func exact(_ nanoseconds: Int64) -> String {
        let units: [(String, UInt64)] = [
            ("h", 3_600_000_000_000), ("m", 60_000_000_000), ("s", 1_000_000_000), ("ms", 1_000_000), ("us", 1_000),
            ("ns", 1),
        ]
        var (text, rest) = (nanoseconds < 0 ? "-" : "", nanoseconds.magnitude)
        for (unit, size) in units where rest >= size {
            text += "\(rest / size)\(unit)"
            rest %= size
        }
        return text.isEmpty ? "0s" : text
    }

    /// `3 minutes`, `About an hour`: the largest unit that says something, as Docker words it.
    package static func human(_ duration: Duration) -> String {
        let seconds = duration.components.seconds
        let minutes = seconds / 60
        let hours = (seconds + 1800) / 3600
        switch seconds {
        case ..<1: return "Less than a second"
        case 1: return "1 second"
        case ..<60: return "\(seconds) seconds"
        case _ where minutes == 1: return "About a minute"
        case _ where minutes < 60: return "\(minutes) minutes"
        case _ where hours == 1: return "About an hour"
        case _ where hours < 48: return "\(hours) hours"
        case _ where hours < 24 * 7 * 2: return "\(hours / 24) days"
        case _ where hours < 24 * 30 * 2: return "\(hours / 24 / 7) weeks"
        case _ where hours < 24 * 365 * 2: return "\(hours / 24 / 30) months"
        default: return "\(hours / 24 / 365) years"
        }
    }

    /// `3 minutes ago`; empty for an instant that never was.
    package static func ago(_ instant: Timestamp, now: Timestamp) -> String {
        instant == .zero ? "" : human(now - instant) + " ago"
    }

    /// `1.2 s`, for what was measured.
    package static func seconds(_ duration: Duration) -> String {
        let (seconds, attoseconds) = duration.components
        let tenths = attoseconds / 100_000_000_000_000_000
        return "\(seconds).\(tenths) s"
    }
}
