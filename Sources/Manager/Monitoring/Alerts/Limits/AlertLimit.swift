import APIClient
import Model
import Platform

/// A limit or time of a kind of alerts that users can change. `AlertLimits` finds its value for an object.
struct AlertLimit: Sendable {
    /// The values that a limit takes.
    enum Unit {
        /// A duration, or `never`.
        case delay
        case duration(seconds: ClosedRange<Int64>)
        /// A percentage, or `off`.
        case percentage
        case count(ClosedRange<Int>)
        case path
        case text
    }

    /// Where a limit can be set.
    enum Scope {
        case settings
        case settingsAndNodes
        case settingsAndServices
        case services
    }

    private static let day: Int64 = 86_400
    private static let longestDelay = 30 * day
    private static let textBytes = 1_000

    let name: String
    let unit: Unit
    let defaultValue: String
    let scope: Scope

    private init(_ kind: Alert.Kind, _ setting: String, _ unit: Unit, _ defaultValue: String, in scope: Scope? = nil) {
        name = "\(kind.rawValue).\(setting)"
        self.unit = unit
        self.defaultValue = defaultValue
        self.scope = scope ?? kind.limitScope ?? .settings
    }

    /// How long a problem must last before it is listed, by the name of its kind.
    static let delays = Dictionary(
        uniqueKeysWithValues: Alert.Kind.allCases.filter { $0.limitScope != nil }.map {
            ($0.rawValue, AlertLimit($0, "after", .delay, $0.defaultDelay))
        })

    /// The time that a host gets to come back after an orderly shutdown.
    static let reboot = AlertLimit(.nodeDown, "reboot", .duration(seconds: 0...longestDelay), "5m")
    static let diskUsed = AlertLimit(.diskFull, "used", .percentage, "off")
    static let memoryUsed = AlertLimit(.memoryFull, "used", .percentage, "90%")
    static let cpuUsed = AlertLimit(.cpuFull, "used", .percentage, "90%")
    /// A task that has neither started nor failed after this time is stuck. Large images and health checks may need minutes.
    static let start = AlertLimit(.serviceDegraded, "start", .duration(seconds: 1...day), "10m")
    /// A slot keeps restarting if this many of its tasks failed within `restartWindow`, each after more than a minute. The state
    /// keeps only the last five tasks of a slot.
    static let restarts = AlertLimit(.serviceRestarting, "count", .count(1...4), "3")
    static let restartWindow = AlertLimit(
        .serviceRestarting, "window", .duration(seconds: 1...longestDelay), "15m")
    /// How long the alerts about past events stay.
    static let killWindow = AlertLimit(.outOfMemory, "window", .duration(seconds: 1...longestDelay), "1h")
    static let rollbackWindow = AlertLimit(.updateFailed, "window", .duration(seconds: 1...longestDelay), "1h")
    static let releaseWindow = AlertLimit(.releaseFailed, "window", .duration(seconds: 1...longestDelay), "1h")
    /// A certificate from a secret that ends sooner needs a person.
    static let expiry = AlertLimit(.certificateNotRenewed, "expiry", .duration(seconds: 0...365 * day), "14d")
    static let probeInterval = AlertLimit(.routeDown, "interval", .duration(seconds: 1...3_600), "1m")
    static let probeTimeout = AlertLimit(.routeDown, "timeout", .duration(seconds: 1...30), "10s")
    static let probePath = AlertLimit(.routeDown, "path", .path, "", in: .services)
    static let errorShare = AlertLimit(.routeErrors, "share", .percentage, "10%")
    static let errorCount = AlertLimit(.routeErrors, "count", .count(1...1_000_000), "20")
    static let errorWindow = AlertLimit(.routeErrors, "window", .duration(seconds: 5...day), "5m")
    static let logText = AlertLimit(.logMatch, "text", .text, "", in: .services)
    static let logRegex = AlertLimit(.logMatch, "regex", .text, "", in: .services)
    static let logCount = AlertLimit(.logMatch, "count", .count(1...1_000), "1")
    static let logWindow = AlertLimit(.logMatch, "window", .duration(seconds: 5...day), "15m")
    /// A search takes the time of other teams' nodes, so no label sets it.
    static let logInterval = AlertLimit(
        .logMatch, "interval", .duration(seconds: 1...3_600), "30s", in: .settings)

    /// Sorted by name.
    static let all =
        (delays.values + [
            reboot, diskUsed, memoryUsed, cpuUsed, start, restarts, restartWindow, killWindow, rollbackWindow,
            releaseWindow, expiry, probeInterval, probeTimeout, probePath, errorShare, errorCount, errorWindow, logText,
            logRegex, logCount, logWindow, logInterval,
        ]).sorted { $0.name < $1.name }

    /// The value of `5%` or `5`; nil unless it is above 0 and at most 100.
    static func percentage(_ text: String) -> Double? {
        Double(text.hasSuffix("%") ? text.dropLast() : text[...]).flatMap { $0 > 0 && $0 <= 100 ? $0 : nil }
    }

    func accepts(_ text: String) -> Bool {
        let isDuration = { (seconds: ClosedRange<Int64>) in
            Quantity.nanoseconds(text).map {
                (.seconds(seconds.lowerBound)...(.seconds(seconds.upperBound))).contains(Duration.nanoseconds($0))
            } ?? false
        }
        guard (1...Self.textBytes).contains(text.utf8.count) else { return false }
        return switch unit {
        case .delay: text == "never" || isDuration(0...Self.longestDelay)
        case .duration(let seconds): isDuration(seconds)
        case .percentage: text == "off" || Self.percentage(text) != nil
        case .count(let range): Int(text).map(range.contains) ?? false
        case .path: text.hasPrefix(bytes: "/") && text.utf8.allSatisfy { (33...126).contains($0) }
        case .text: !text.contains(byte: "\n")
        }
    }

    /// The values that it accepts, in words that complete "must be".
    var expectation: String {
        let time = { (seconds: Int64) in
            seconds >= Self.day ? "\(seconds / Self.day)d" : DurationText.exact(seconds * 1_000_000_000)
        }
        return switch unit {
        case .delay: "a duration of at most \(time(Self.longestDelay)), such as 5m, or never"
        case .duration(let seconds): "a duration from \(time(seconds.lowerBound)) to \(time(seconds.upperBound))"
        case .percentage: "a percentage above 0 and up to 100, such as 90%, or off"
        case .count(let range): "a number from \(range.lowerBound) to \(range.upperBound)"
        case .path: "a path such as /health"
        case .text: "one line of 1 to \(Self.textBytes) bytes"
        }
    }
}
