package import Platform

/// When a job runs, in the words of cron: minute, hour, day of the month, month, day of the week.
///
/// Where clocks are set forward, what was due in the hour that is missing runs at once. Where they are set back, it runs once, at the
/// first of both times. Jobs that run at intervals, whose minute or hour begins with `*`, go by the time that passes. Debian's cron
/// does the same.
package struct JobSchedule: Equatable {
    /// A mistake in a schedule.
    package struct Failure: Error, CustomStringConvertible {
        package let description: String

        package init(description: String) { self.description = description }
    }

    private enum Limits {
        static let textBytes = 256
        /// Any date comes within that time, also 29 February.
        static let search: Int64 = 9 * 366 * 86_400
    }

    private let minutes, hours, days, months, weekdays: Set<Int>
    private let restrictsDays, restrictsWeekdays: Bool
    private let isByInterval: Bool
    private let zone: TimeZoneRules

    private static let shorthands = [
        "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *", "@monthly": "0 0 1 * *", "@weekly": "0 0 * * 0",
        "@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@hourly": "0 * * * *",
    ]
    private static let monthNames = [
        "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec",
    ]
    private static let weekdayNames = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"]

    package init(_ text: String, in zone: TimeZoneRules = .utc) throws(Failure) {
        let given = text.trimmed
        let fields = (Self.shorthands[given.lowercased()] ?? given).utf8
            .split { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "\t") }.map { String(Substring($0)) }
        guard fields.count == 5, text.utf8.count <= Limits.textBytes else {
            throw Failure(
                description:
                    "'\(text.prefix(60))' must have five fields: minute, hour, day of month, month and day of week, such as "
                    + "'30 2 * * *' for 02:30 every day")
        }
        minutes = try Self.parse(fields[0], "minute", 0...59)
        hours = try Self.parse(fields[1], "hour", 0...23)
        days = try Self.parse(fields[2], "day of month", 1...31)
        months = try Self.parse(fields[3], "month", 1...12, names: Self.monthNames)
        weekdays = Set(try Self.parse(fields[4], "day of week", 0...7, names: Self.weekdayNames).map { $0 % 7 })
        let isOpen = { (field: String) in field.utf8.first == UInt8(ascii: "*") }
        (restrictsDays, restrictsWeekdays) = (!isOpen(fields[2]), !isOpen(fields[4]))
        isByInterval = isOpen(fields[0]) || isOpen(fields[1])
        self.zone = zone
        guard next(after: Timestamp(seconds: 0)) != nil else {
            throw Failure(description: "'\(given)' matches no date")
        }
    }

    /// `*`, `5`, `1-5`, `*/15`, `mon-fri`, and lists of them.
    private static func parse(
        _ field: String, _ what: String, _ range: ClosedRange<Int>, names: [String] = []
    ) throws(Failure) -> Set<Int> {
        let failure = Failure(
            description:
                "'\(field)' is not a valid \(what): \(range.lowerBound) to \(range.upperBound), a range as in "
                + "1-5, a step as in */15, or a list of them")
        func number(_ text: Substring) throws(Failure) -> Int {
            if let place = names.firstIndex(of: text.lowercased()) { return place + (range.lowerBound == 1 ? 1 : 0) }
            guard let value = Int(text), range.contains(value), text.utf8.first != UInt8(ascii: "+") else {
                throw failure
            }
            return value
        }
        var values: Set<Int> = []
        for item in field.split(byte: ",", omittingEmptySubsequences: false) {
            let parts = item.split(byte: "/", omittingEmptySubsequences: false)
            guard parts.count <= 2, let span = parts.first else { throw failure }
            let step = parts.count == 2 ? Int(parts[1]) ?? 0 : 1
            guard step > 0 else { throw failure }
            let ends = span.split(byte: "-", omittingEmptySubsequences: false)
            let (from, to): (Int, Int)
            if span == "*" {
                (from, to) = (range.lowerBound, range.upperBound)
            } else if ends.count == 2 {
                from = try number(ends[0])
                let end = try number(ends[1])
                // Sunday is also day 7, as in `sat-sun`.
                to = names == weekdayNames && end == 0 && from > 0 ? 7 : end
            } else {
                from = try number(span)
                to = parts.count == 2 ? range.upperBound : from
            }
            guard from <= to else { throw failure }
            values.formUnion(stride(from: from, through: to, by: step))
        }
        return values
    }

    /// On a day on which it runs: the number of hours with a run, and the number of runs in each of them.
    package var frequency: (hours: Int, runsPerHour: Int) { (hours.count, minutes.count) }

    /// The first due instant after another one; nil if none comes.
    package func next(after instant: Timestamp) -> Timestamp? {
        var at = (Timestamp.floorDivide(instant.seconds, 60) + 1) * 60
        let end = at + Limits.search
        while at < end {
            if !isByInterval, let change = zone.lastChange(upTo: at), change.instant == at, skips(change) {
                return Timestamp(seconds: at)
            }
            let local = at + zone.offset(at: at)
            guard isDue(hourOf: local) else {
                // To the next day or hour, which a change of the clocks may bring sooner.
                let unit: Int64 = isDue(dayOf: local) ? 3_600 : 86_400
                let next = at + unit - (local - Timestamp.floorDivide(local, unit) * unit)
                at = min(next, zone.nextChange(after: at)?.instant ?? next)
                continue
            }
            if isDue(minuteOf: local), isByInterval || !isRepeated(at) { return Timestamp(seconds: at) }
            at += 60
        }
        return nil
    }

    /// The last due instant up to another one; nil if none was in the time that `next` searches.
    package func last(upTo instant: Timestamp) -> Timestamp? {
        // Ever longer times before it, so that few instants are passed over in the first one that has any.
        var span: Int64 = 3_600
        while span < Limits.search {
            if var found = next(after: Timestamp(seconds: instant.seconds - span)), found <= instant {
                while let later = next(after: found), later <= instant { found = later }
                return found
            }
            span *= 4
        }
        return nil
    }

    private func isDue(hourOf local: Int64) -> Bool {
        hours.contains(Int((local - Timestamp.floorDivide(local, 86_400) * 86_400) / 3_600)) && isDue(dayOf: local)
    }

    private func isDue(dayOf local: Int64) -> Bool {
        let day = Timestamp.floorDivide(local, 86_400)
        let date = CivilDate(daysSince1970: day)
        guard months.contains(date.month) else { return false }
        // 1 January 1970 was a Thursday.
        let isWeekday = weekdays.contains(Int((day % 7 + 11) % 7))
        let isDay = days.contains(date.day)
        // Where both are given, either will do.
        return restrictsDays && restrictsWeekdays ? isDay || isWeekday : isDay && isWeekday
    }

    private func isDue(minuteOf local: Int64) -> Bool {
        minutes.contains(Int((local - Timestamp.floorDivide(local, 3_600) * 3_600) / 60))
    }

    /// Whether clocks pass over a time that is due.
    private func skips(_ change: TimeZoneRules.Change) -> Bool {
        guard change.after > change.before else { return false }
        return stride(from: change.instant + change.before, to: change.instant + change.after, by: 60)
            .contains { isDue(hourOf: $0) && isDue(minuteOf: $0) }
    }

    /// Whether clocks have shown the same time before, because they were set back since.
    private func isRepeated(_ at: Int64) -> Bool {
        guard let change = zone.lastChange(upTo: at), change.after < change.before else { return false }
        return at - change.instant < change.before - change.after
    }
}
