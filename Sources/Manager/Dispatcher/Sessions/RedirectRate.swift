/// Counts the agents that a follower sends to the leader. Pure.
package struct RedirectRate {
    /// Redirects in a second. Each costs a handshake, which takes some milliseconds of both ends.
    static let limit = 20

    /// When the last ones were sent, the oldest first.
    private var recent: [Duration] = []

    package init() {}

    package mutating func note(at now: Duration) { recent = recent.suffix(Self.limit - 1) + [now] }

    package func isExceeded(at now: Duration) -> Bool { recent.count == Self.limit && now - recent[0] < .seconds(1) }
}
