import APIClient
import Model
import Platform

/// A limit or time of a kind of alerts that users can change. `AlertLimits` finds its value for an object.
package struct AlertLimit: Sendable {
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
    package enum Scope {
        case settings
        case settingsAndNodes
        case settingsAndServices
        case services
    }

    private static let day: Int64 = 86_400
    private static let longestDelay = 30 * day
    private static let textBytes = 1_000

    package let name: String
    let unit: Unit
    package let defaultValue: String
    package let scope: Scope

    private init(_ kind: Alert.Kind, _ setting: String, _ unit: Unit, _ defaultValue: String, in scope: Scope? = nil) {
        name = "\(kind.rawValue).\(setting)"
        self.unit = unit
        self.defaultValue = defaultValue
        self.scope =
            scope
            ?? (Self.nodeKinds.contains(kind)
                ? .settingsAndNodes : Self.serviceKinds.contains(kind) ? .settingsAndServices : .settings)
    }

    private static let nodeKinds: [Alert.Kind] = [
        .nodeDown, .diskFull, .nodeProblem, .pathBroken, .memoryFull, .cpuFull,
    ]
    private static let serviceKinds: [Alert.Kind] = [
        .serviceDegraded, .serviceRestarting, .outOfMemory, .updateFailed, .jobFailed, .portTaken, .routeDown,
        .routeErrors, .logMatch, .imageUnchecked, .serviceProblem,
    ]
    private static let otherKinds: [Alert.Kind] = [
        .quorumAtRisk, .releaseFailed, .repositoryProblem, .backupFailed, .drillFailed, .copyTooOld, .volumeProblem,
        .certificateNotRenewed, .routeProblem, .receiverFailing,
    ]

    /// The delays that are not 0. A new leader needs a moment to hear from all managers, planners and nodes clear most obstacles of
    /// a task within half a minute, and several retries of a delivery fall into that time.
    private static let defaultDelays: [Alert.Kind: String] = [
        .quorumAtRisk: "10s", .serviceDegraded: "30s", .receiverFailing: "30s", .memoryFull: "10m", .cpuFull: "30m",
        .routeDown: "2m", .routeErrors: "1m",
    ]

    /// How long a problem must last before it is listed, by the name of its kind.
    package static let delays = Dictionary(
        uniqueKeysWithValues: (nodeKinds + serviceKinds + otherKinds).map {
            ($0.rawValue, AlertLimit($0, "after", .delay, defaultDelays[$0] ?? "0s"))
        })

    /// The time that a host gets to come back after an orderly shutdown.
    package static let reboot = AlertLimit(.nodeDown, "reboot", .duration(seconds: 0...longestDelay), "5m")
    package static let diskUsed = AlertLimit(.diskFull, "used", .percentage, "off")
    package static let memoryUsed = AlertLimit(.memoryFull, "used", .percentage, "90%")
    package static let cpuUsed = AlertLimit(.cpuFull, "used", .percentage, "90%")
    /// A task that has neither started nor failed after this time is stuck. Large images and health checks may need minutes.
    package static let start = AlertLimit(.serviceDegraded, "start", .duration(seconds: 1...day), "10m")
    /// A slot keeps restarting if this many of its tasks failed within `restartWindow`, each after more than a minute. The state
    /// keeps only the last five tasks of a slot.
    package static let restarts = AlertLimit(.serviceRestarting, "count", .count(1...4), "3")
    package static let restartWindow = AlertLimit(
        .serviceRestarting, "window", .duration(seconds: 1...longestDelay), "15m")
    /// How long the alerts about past events stay.
    package static let killWindow = AlertLimit(.outOfMemory, "window", .duration(seconds: 1...longestDelay), "1h")
    package static let rollbackWindow = AlertLimit(.updateFailed, "window", .duration(seconds: 1...longestDelay), "1h")
    package static let releaseWindow = AlertLimit(.releaseFailed, "window", .duration(seconds: 1...longestDelay), "1h")
    /// A certificate from a secret that ends sooner needs a person.
    static let expiry = AlertLimit(.certificateNotRenewed, "expiry", .duration(seconds: 0...365 * day), "14d")
    package static let probeInterval = AlertLimit(.routeDown, "interval", .duration(seconds: 1...3_600), "1m")
    package static let probeTimeout = AlertLimit(.routeDown, "timeout", .duration(seconds: 1...30), "10s")
    package static let probePath = AlertLimit(.routeDown, "path", .path, "", in: .services)
    package static let errorShare = AlertLimit(.routeErrors, "share", .percentage, "10%")
    package static let errorCount = AlertLimit(.routeErrors, "count", .count(1...1_000_000), "20")
    package static let errorWindow = AlertLimit(.routeErrors, "window", .duration(seconds: 5...day), "5m")
    package static let logText = AlertLimit(.logMatch, "text", .text, "", in: .services)
    package static let logRegex = AlertLimit(.logMatch, "regex", .text, "", in: .services)
    package static let logCount = AlertLimit(.logMatch, "count", .count(1...1_000), "1")
    package static let logWindow = AlertLimit(.logMatch, "window", .duration(seconds: 5...day), "15m")
    /// A search takes the time of other teams' nodes, so no label sets it.
    package static let logInterval = AlertLimit(
        .logMatch, "interval", .duration(seconds: 1...3_600), "30s", in: .settings)

    /// Sorted by name.
    package static let all =
        (delays.values + [
            reboot, diskUsed, memoryUsed, cpuUsed, start, restarts, restartWindow, killWindow, rollbackWindow,
            releaseWindow, expiry, probeInterval, probeTimeout, probePath, errorShare, errorCount, errorWindow, logText,
            logRegex, logCount, logWindow, logInterval,
        ]).sorted { $0.name < $1.name }

    /// The value of `5%` or `5`; nil unless it is above 0 and at most 100.
    static func percentage(_ text: String) -> Double? {
        Double(text.hasSuffix("%") ? text.dropLast() : text[...]).flatMap { $0 > 0 && $0 <= 100 ? $0 : nil }
    }

    package func accepts(_ text: String) -> Bool {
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
    package var expectation: String {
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
