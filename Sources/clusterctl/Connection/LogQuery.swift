import APIClient
import DockerAPI
import Platform

/// The options of everything that prints logs, and the query they make.
enum LogQuery {
    static let options: [Syntax.Option] = [
        .flag("follow", short: "f", "Keep printing new lines"),
        .value("tail", short: "n", "N", "Number of lines to show from the end of the log, or all (default all)"),
        .value("since", "WHEN", "Show only lines since a time, such as 10m (ago), 2026-11-23 or 2026-11-23T18:00"),
        .value("until", "WHEN", "Show only lines before a time"),
        .flag("timestamps", short: "t", "Show the time of each line"),
    ]

    /// - Throws: `UsageError` that names the option.
    static func items(_ arguments: Arguments, now: Timestamp) throws(UsageError) -> [(String, String?)] {
        var items: [(String, String?)] = [("stdout", "1"), ("stderr", "1")]
        if arguments.flag("follow") { items.append(("follow", "1")) }
        if arguments.flag("timestamps") { items.append(("timestamps", "1")) }
        let tail = arguments.value("tail") ?? "all"
        guard tail == "all" || UInt32(tail) != nil else {
            throw arguments.invalid("tail", tail, "a number of lines or all")
        }
        items.append(("tail", tail))
        for name in ["since", "until"] {
            guard let text = arguments.value(name) else { continue }
            items.append((name, try unixTime(text, now: now, arguments, option: name)))
        }
        return items
    }

    /// Reads an age, a date, a time, or seconds since 1970.
    static func instant(
        _ text: String, now: Timestamp, _ arguments: Arguments, option: String
    ) throws(UsageError) -> Timestamp {
        if let nanoseconds = DurationText.parse(text), text != "0" { return now + .nanoseconds(-nanoseconds) }
        if let written = LogTime.parse(text) ?? LogTime.date(text) { return written }
        if let seconds = Int64(text) { return Timestamp(seconds: seconds) }
        throw arguments.invalid(option, text, "an age such as 10m, a date, or a time such as 2026-11-23T18:00")
    }

    /// Seconds since 1970 with nine digits behind the point, which every version of the API reads.
    static func unixTime(
        _ text: String, now: Timestamp, _ arguments: Arguments, option: String
    ) throws(UsageError) -> String {
        let instant = try Self.instant(text, now: now, arguments, option: option)
        let digits = String(instant.nanoseconds)
        return "\(instant.seconds).\(String(repeating: "0", count: 9 - digits.count))\(digits)"
    }
}
