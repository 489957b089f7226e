/// Lengthens the election timeouts where the network or the disk is slow. In one room they stay as the settings have them. Pure.
///
/// Members need not agree on their timeouts. A leader's lease depends on `RaftSettings.leaseTimeout` alone.
package struct ElectionPace: Sendable, Equatable {
    /// The shortest timeout lasts so many round trips: TCP needs about three to replace each lost packet.
    private static let roundTrips = 10
    /// And so many writes: an election needs two in a row, and a member sends no heartbeat while it writes.
    private static let writes = 4
    private static let limit: Duration = .seconds(5)
    /// The writes whose median counts, so that a single slow one changes nothing.
    private static let samples = 9

    /// The longest round trip to another voter.
    package var roundTrip = Duration.zero
    private var writeTimes: [Duration] = []

    package init() {}

    /// Notes how long a turn took that has written to the log.
    package mutating func note(write duration: Duration) {
        writeTimes = writeTimes.suffix(Self.samples - 1) + [duration]
    }

    /// The range from which a follower draws its timeout.
    func timeouts(_ settings: RaftSettings) -> (shortest: Duration, longest: Duration) {
        let write = writeTimes.count < Self.samples ? .zero : writeTimes.sorted()[Self.samples / 2]
        let needed = min(roundTrip * Self.roundTrips + write * Self.writes, Self.limit)
        guard needed > settings.shortestElectionTimeout else {
            return (settings.shortestElectionTimeout, settings.longestElectionTimeout)
        }
        return (needed, settings.longestElectionTimeout * (needed / settings.shortestElectionTimeout))
    }
}
