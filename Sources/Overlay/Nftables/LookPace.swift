import Platform

/// When to look at the rules after somebody has changed them: soon, but seldom while the changes go on. Pure.
///
/// Who loads a firewall anew does it in several steps, so the first looks follow each other quickly.
struct LookPace: Sendable {
    /// From a change to the look.
    static let shortest = Duration.milliseconds(100)
    /// Between two looks while changes go on.
    static let longest = Duration.seconds(2)
    /// After a look, at least so many times its own length passes until the next.
    static let restFactor = 30

    private var isDue = false
    private var pauses = Backoff(from: Self.shortest * 2, to: Self.longest)
    private var lastLook: (end: Duration, length: Duration)?

    /// How long to wait with the next look; nil if one is due already.
    mutating func delay(afterChangeAt now: Duration) -> Duration? {
        if isDue { return nil }
        isDue = true
        guard let lastLook else { return Self.shortest }
        let rest = now - lastLook.end
        if rest > Self.longest { pauses.reset() }
        let pause = rest > Self.longest ? Self.shortest : pauses.next()
        return max(Self.shortest, max(pause, lastLook.length * Self.restFactor) - rest)
    }

    /// The look that was due is over.
    mutating func looked(from start: Duration, to end: Duration) {
        isDue = false
        lastLook = (end, end - start)
    }
}
