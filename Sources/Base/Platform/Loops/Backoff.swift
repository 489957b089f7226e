/// Pauses between attempts, which double from the first to the longest.
public struct Backoff: Sendable, Equatable {
    /// The first pause and the longest.
    public let pauses: ClosedRange<Duration>
    /// The number of pauses since the start or the last `reset`.
    public private(set) var count = 0

    public init(from first: Duration, to longest: Duration) { pauses = first...longest }

    /// The pause that `next` would return.
    public var present: Duration { pause(after: count) }

    /// Whether the pauses have stopped growing, which is a sign of a lasting failure.
    public var isAtLongest: Bool { present == pauses.upperBound }

    /// The pause that follows so many earlier ones, for callers that store the number themselves.
    public func pause(after count: Int) -> Duration {
        min(pauses.lowerBound * (1 << min(max(count, 0), 32)), pauses.upperBound)
    }

    /// The pause that follows another, for callers that store the last one.
    public func pause(following last: Duration) -> Duration { min(max(last * 2, pauses.lowerBound), pauses.upperBound) }

    /// Returns the pause before the next attempt, and doubles the one after it.
    public mutating func next() -> Duration {
        defer { count += 1 }
        return present
    }

    /// Starts again from the first pause.
    public mutating func reset() { count = 0 }
}
