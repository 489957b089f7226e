import Model
import Platform

/// The records that a manager keeps, within their limits. Pure.
///
/// What is kept depends on the records and not on the order of their arrival, so managers that have exchanged their records keep the same.
struct TimelineHistory: Sendable {
    enum Limits {
        static let age: Duration = .seconds(30 * 86_400)
        /// The `weight` of the records of one kind. Beyond it the oldest repetitive ones go first, then the oldest.
        static let bytesOfKind = 4 << 20
        /// The newest records of one kind and subject that are all kept. Of the older ones, the first of each hour is kept.
        static let ofSubject = 1_000
        static let repetitiveOfSubject = 100
    }

    /// Records that are thinned out together.
    struct Series: Hashable {
        let kind: String
        let subject: String
        let isRepetitive: Bool

        init(_ record: TimelineRecord) {
            kind = record.entry.kind
            subject = record.subject
            isRepetitive = record.isRepetitive == true
        }

        var limit: Int { isRepetitive ? Limits.repetitiveOfSubject : Limits.ofSubject }
    }

    /// The records of one kind. While no limit is reached, a new record is added without a pass over the others.
    private struct Shelf {
        /// The oldest first.
        private(set) var records: [TimelineRecord] = []
        private var ids: Set<String> = []
        private var counts: [Series: Int] = [:]
        private var weight = 0

        /// Returns the records that are new and are kept.
        mutating func add(_ given: [TimelineRecord], at now: Timestamp) -> [TimelineRecord] {
            let new = given.filter { ids.insert($0.entry.id).inserted }.sorted(by: TimelineRecord.isEarlier)
            guard let first = new.first else { return [] }
            let place = records.lastIndex { TimelineRecord.isEarlier($0, first) }.map { $0 + 1 } ?? 0
            let tail = (Array(records[place...]) + new).sorted(by: TimelineRecord.isEarlier)
            records.replaceSubrange(place..., with: tail)
            var isThinned = false
            for record in new {
                let series = Series(record)
                counts[series, default: 0] += 1
                weight += record.weight
                if counts[series, default: 0] > series.limit { isThinned = true }
            }
            expire(at: now)
            if isThinned || weight > Limits.bytesOfKind { keep(TimelineHistory.bounded(records)) }
            return new.filter { ids.contains($0.entry.id) }
        }

        mutating func expire(at now: Timestamp) {
            let start = now + (.zero - Limits.age)
            if let oldest = records.first, oldest.entry.time < start { keep(records.filter { $0.entry.time >= start }) }
        }

        /// - Parameter kept: some of the records, in their order.
        private mutating func keep(_ kept: [TimelineRecord]) {
            var next = 0
            for record in records {
                if next < kept.count, kept[next].entry.id == record.entry.id {
                    next += 1
                    continue
                }
                let series = Series(record)
                ids.remove(record.entry.id)
                counts[series] = counts[series].flatMap { $0 > 1 ? $0 - 1 : nil }
                weight -= record.weight
            }
            records = kept
        }
    }

    private static let knownKinds = Set(TimelineEntry.Kind.allCases.map(\.rawValue))

    /// The records of each kind. The kinds of later versions share the key "".
    private var shelves: [String: Shelf] = [:]

    /// All records, by kind and then by time.
    var records: [TimelineRecord] { shelves.keys.sorted().flatMap { shelves[$0]?.records ?? [] } }

    /// Adds the records that it does not have yet.
    ///
    /// - Returns: those of them that are kept.
    @discardableResult
    mutating func add(_ records: [TimelineRecord], at now: Timestamp) -> [TimelineRecord] {
        let groups = Dictionary(grouping: records) { Self.knownKinds.contains($0.entry.kind) ? $0.entry.kind : "" }
        return groups.sorted { $0.key < $1.key }.flatMap { kind, given -> [TimelineRecord] in
            shelves[kind, default: Shelf()].add(given, at: now)
        }
    }

    /// Removes the records that are too old.
    mutating func expire(at now: Timestamp) {
        for kind in Array(shelves.keys) { shelves[kind]?.expire(at: now) }
    }

    /// The time for each thinned series before which records may be missing.
    func thinnedSeries() -> [Series: Timestamp] {
        var (counts, oldestWhole): ([Series: Int], [Series: Timestamp]) = ([:], [:])
        for record in records.reversed() {
            let series = Series(record)
            counts[series, default: 0] += 1
            if counts[series] == series.limit { oldestWhole[series] = record.entry.time }
        }
        return oldestWhole.filter { counts[$0.key] != $0.key.limit }
    }

    /// - Parameter records: of one kind, the oldest first.
    private static func bounded(_ records: [TimelineRecord]) -> [TimelineRecord] {
        var remaining: [Series: Int] = [:]
        for record in records { remaining[Series(record), default: 0] += 1 }
        var lastHours: [Series: Int64] = [:]
        var kept = records.filter { record in
            let (series, hour) = (Series(record), record.entry.time.seconds / 3_600)
            remaining[series, default: 0] -= 1
            return lastHours.updateValue(hour, forKey: series) != hour || remaining[series, default: 0] < series.limit
        }
        var excess = kept.reduce(-Limits.bytesOfKind) { $0 + $1.weight }
        for takesAny in [false, true] where excess > 0 {
            kept = kept.filter { record in
                guard excess > 0, takesAny || record.isRepetitive == true else { return true }
                excess -= record.weight
                return false
            }
        }
        return kept
    }
}
