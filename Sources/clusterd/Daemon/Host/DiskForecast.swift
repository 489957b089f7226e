import Platform

/// Tells whether a disk will be full within a day. Pure.
///
/// The rate is the second lowest of the last four quarters of an hour. So a large pull is no trend, and one cleanup does not hide one.
struct DiskForecast {
    private enum Limits {
        static let period: Duration = .seconds(900)
        static let periods = 4
        /// The warning begins below the first of these times, and ends above the second.
        static let begin: Duration = .seconds(86_400)
        static let end: Duration = .seconds(2 * 86_400)
    }

    private var samples: [(time: Duration, free: UInt64)] = []
    private(set) var isFilling = false

    /// - Parameter time: of a monotonic clock.
    mutating func note(free: UInt64, at time: Duration) {
        if samples.last.map({ time - $0.time >= Limits.period }) ?? true {
            samples = (samples + [(time, free)]).suffix(Limits.periods + 1)
        }
        guard samples.count > Limits.periods else { return }
        let rates = zip(samples, samples.dropFirst()).map {
            (Double($0.free) - Double($1.free)) / (($1.time - $0.time) / .seconds(1))
        }
        isFilling = rates.sorted()[1] * ((isFilling ? Limits.end : Limits.begin) / .seconds(1)) > Double(free)
    }
}
