/// Delays the planners while a client creates large services one after the other.
///
/// With a round for each service, each task costs a message to its node and one back, and that work slows the client down. One round
/// for many services gives each node several tasks in one message.
struct ServiceBurst {
    enum Limits {
        /// The writes of a round that may begin a burst. Smaller services never wait.
        static let writes: Int = 64
        /// The burst is over after this time without a new service.
        static let gap: Duration = .milliseconds(75)
        /// The most gaps before a round: one second in all.
        static let gaps: Int = 13
    }

    /// The end of the last large round or gap, and the number of services at its start.
    private var latest: (end: Duration, services: Int)?
    private var waitedGaps: Int = 0

    /// Records a round that was committed.
    mutating func noteRound(writes: Int, services: Int, at now: Duration) {
        guard writes >= Limits.writes else { return }
        latest = (now, services)
        waitedGaps = 0
    }

    /// The time to wait before asking again; nil if the round is due.
    mutating func pause(services: Int, at now: Duration) -> Duration? {
        guard let last = latest else { return nil }
        if waitedGaps == 0, services <= last.services { return nil }
        guard services > last.services, waitedGaps < Limits.gaps, now <= last.end + Limits.gap * 2 else {
            latest = nil
            return nil
        }
        waitedGaps += 1
        latest = (now + Limits.gap, services)
        return Limits.gap
    }
}
