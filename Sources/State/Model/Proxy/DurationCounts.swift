/// A histogram of the durations of requests. Those of several nodes and times can be added, which percentiles cannot.
public struct DurationCounts: Codable, Sendable, Equatable {
    /// The upper bounds of the buckets in milliseconds. A further bucket has the longer requests. Stored figures depend on them.
    public static let bounds: [Int64] = [
        1, 2, 3, 5, 7, 10, 15, 20, 30, 50, 70, 100, 150, 200, 300, 500, 700, 1_000, 1_500, 2_000, 3_000, 5_000, 7_000,
        10_000, 20_000, 60_000,
    ]

    /// The requests in each bucket, or their rate.
    public var buckets = [Double](repeating: 0, count: bounds.count + 1)
    /// The sum of the durations that were counted.
    public private(set) var milliseconds = 0.0

    public init() {}

    /// Counts one request.
    public mutating func count(milliseconds duration: Int64) {
        buckets[Self.bounds.firstIndex { duration <= $0 } ?? Self.bounds.count] += 1
        milliseconds += Double(duration)
    }

    /// Adds other requests.
    public mutating func add(_ other: DurationCounts) {
        for (index, count) in zip(buckets.indices, other.buckets) where (0...1e18).contains(count) {
            buckets[index] += count
        }
        milliseconds += other.milliseconds
    }

    /// The duration in milliseconds below which this share of the requests is, interpolated within its bucket; nil without requests.
    public func percentile(_ share: Double) -> Double? {
        var rest = buckets.reduce(0, +) * share
        guard rest > 0 else { return nil }
        var lower = 0.0
        for (count, bound) in zip(buckets, Self.bounds) {
            if rest <= count { return lower + (Double(bound) - lower) * rest / count }
            rest -= count
            lower = Double(bound)
        }
        return lower
    }
}
