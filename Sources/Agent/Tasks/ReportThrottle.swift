import Platform

/// Spaces out the reports of an event that may repeat without end, because each report is a write to the cluster's state. Pure.
struct ReportThrottle: Sendable, Equatable {
    /// The pause doubles with each report. The longest one is well below the hour for which an alert about a kill stays.
    private static let pauses = Duration.seconds(10)...Duration.seconds(900)

    private var last: Timestamp?
    private var pause = Duration.zero

    /// Returns whether a report may be sent now, and if so counts it as sent.
    mutating func admit(at now: Timestamp) -> Bool {
        // A clock that was set back must not hold reports back.
        if let last, now >= last, now - last < pause { return false }
        last = now
        pause = min(max(pause * 2, Self.pauses.lowerBound), Self.pauses.upperBound)
        return true
    }
}
