internal import Model
internal import Platform

/// A day of figures of one node and of its part of each service, one value a minute. Pure.
struct UsageArchive {
    /// The services and the node that have figures. Each takes up to 64 KiB.
    static let trackLimit = 256

    /// The present values of one task, route or machine. Those of rates are counters.
    struct Reading {
        /// The ID of the service or the node that it adds to.
        let subject: String
        var values: [UsageHistory.Figure: Double]
    }

    /// The figures of one minute, by `Figure.rawValue`; NaN where nothing is known.
    private typealias Figures = SIMD8<Float>

    private struct Track {
        var firstMinute: Int
        var minutes: [Figures] = []

        var end: Int { firstMinute + minutes.count }

        subscript(minute: Int) -> Figures? {
            (firstMinute..<end).contains(minute) ? minutes[minute - firstMinute] : nil
        }
    }

    private let nodeID: String
    private var tracks: [String: Track] = [:]
    private var former: (readings: [String: Reading], time: Duration) = ([:], .zero)

    init(nodeID: String) { self.nodeID = nodeID }

    /// Records a minute. A counter adds to it from its second reading on.
    ///
    /// - Parameters:
    ///   - readings: by a key that stays the same for the same counters.
    ///   - now: by a monotonic clock.
    mutating func add(_ readings: [String: Reading], minute: Int, at now: Duration) {
        var sums: [String: Figures] = [:]
        for (key, reading) in readings {
            var sum = sums[reading.subject] ?? Figures(repeating: .nan)
            for (figure, present) in reading.values {
                var value = present
                if figure.isRate {
                    guard let before = former.readings[key]?.values[figure], before <= present, now > former.time else {
                        continue
                    }
                    value = (present - before) / (now - former.time).seconds
                }
                sum[figure.rawValue] = Float(value) + (sum[figure.rawValue].isNaN ? 0 : sum[figure.rawValue])
            }
            sums[reading.subject] = sum
        }
        former = (readings, now)
        let oldest = minute - UsageHistory.minutes + 1
        // Tracks that begin in the future are from before a correction of the clock.
        tracks = tracks.filter { $0.value.end > oldest && $0.value.firstMinute <= minute }
        for (subject, sum) in sums.sorted(by: { $0.key < $1.key }) {
            guard var track = tracks.removeValue(forKey: subject) ?? makeTrack(for: subject, at: minute) else {
                continue
            }
            track.minutes.removeLast(max(0, track.end - minute))
            track.minutes += Array(repeating: Figures(repeating: .nan), count: minute - track.end) + [sum]
            track.minutes.removeFirst(max(0, oldest - track.firstMinute))
            track.firstMinute = max(oldest, track.firstMinute)
            tracks[subject] = track
        }
    }

    /// At the limit, it replaces the track that ended first. Nil if all are in use.
    private mutating func makeTrack(for subject: String, at minute: Int) -> Track? {
        if tracks.count >= Self.trackLimit, subject != nodeID {
            guard let first = tracks.min(by: { ($0.value.end, $0.key) < ($1.value.end, $1.key) }),
                first.value.end < minute
            else { return nil }
            tracks[first.key] = nil
        }
        return Track(firstMinute: minute)
    }

    /// The series of the subjects that have figures here; none for a query beyond its limits.
    func series(for query: UsageHistory.Query) -> [UsageHistory.Series] {
        guard (1...UsageHistory.Query.stepLimit).contains(query.steps),
            (0...Int(Int32.max)).contains(query.firstMinute),
            (1...UsageHistory.minutes / query.steps).contains(query.minutesPerStep)
        else { return [] }
        return query.ids.prefix(UsageHistory.Query.idLimit).compactMap { id in
            guard let track = tracks[id] else { return nil }
            var series = UsageHistory.Series(id: id)
            for figure in UsageHistory.Figure.allCases {
                let means = (0..<query.steps).map { step in
                    let first = query.firstMinute + step * query.minutesPerStep
                    return mean(of: figure, in: track, first..<first + query.minutesPerStep)
                }
                if means.contains(where: { $0 != nil }) { series[figure] = means }
            }
            return series
        }
    }

    /// A minute in which the node measured and the service was not here counts as zero. Otherwise a task that moves would count twice.
    private func mean(of figure: UsageHistory.Figure, in track: Track, _ minutes: Range<Int>) -> Double? {
        let values = minutes.compactMap { track[$0]?[figure.rawValue] }.filter(\.isFinite)
        guard !values.isEmpty else { return nil }
        let measured = minutes.count { tracks[nodeID]?[$0]?[figure.rawValue].isFinite == true }
        return values.reduce(0) { $0 + Double($1) } / Double(max(values.count, measured))
    }
}
