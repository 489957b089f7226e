import Platform

/// The time of a survey. It remembers when an answer that it gave will change, so that findings can be reused until then.
struct SurveyTime {
    let now: Timestamp
    /// Nil if no answer depends on the time any more.
    private(set) var validUntil: Timestamp?

    init(_ now: Timestamp) { self.now = now }

    /// Whether less than `period` has passed since the instant.
    mutating func isRecent(_ instant: Timestamp, within period: Duration) -> Bool {
        let end = instant + period
        guard now < end else { return false }
        validUntil = min(end, validUntil ?? end)
        return true
    }
}
