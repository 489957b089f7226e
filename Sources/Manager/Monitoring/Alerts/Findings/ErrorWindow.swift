import Model

/// The requests of one route in the recent past. Pure.
struct ErrorWindow {
    /// Counts are added up in this many parts of the window, and leave it together.
    private static let parts = 10

    private var buckets: [(begin: Duration, count: TrafficReport.Count)] = []

    var isEmpty: Bool { buckets.isEmpty }

    var total: TrafficReport.Count { buckets.reduce(into: .init()) { $0.add($1.count) } }

    /// Adds the requests since the last call, and forgets those that are older than `length`.
    mutating func advance(to now: Duration, adding count: TrafficReport.Count?, length: Duration) {
        buckets.removeAll { now - $0.begin >= length }
        guard let count else { return }
        if let last = buckets.last, now - last.begin < length / Self.parts {
            buckets[buckets.count - 1].count.add(count)
        } else {
            buckets.append((now, count))
        }
    }
}
