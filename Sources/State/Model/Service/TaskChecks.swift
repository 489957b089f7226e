import Platform

/// The checks that decide which tasks of a service get traffic, and their report command. Unlike a health check, they never stop a task.
public struct TaskChecks: Codable, Sendable, Equatable {
    /// A label with an invalid name or value.
    public struct Mistake: Error, CustomStringConvertible {
        public let label: String
        public let description: String
    }

    /// The command that makes a leader pass its role to another task.
    public struct Handover: Codable, Sendable, Equatable {
        public var command: [String]
        /// Nanoseconds for the command, and for the leader check to fail afterwards.
        public var timeout: Int64 = 30_000_000_000

        enum CodingKeys: String, CodingKey {
            case command = "Command"
            case timeout = "Timeout"
        }
    }

    /// The command that prints a `TaskReport`.
    public struct Report: Codable, Sendable, Equatable {
        public var command: [String]
        /// Nanoseconds between two runs.
        public var interval: Int64 = 10_000_000_000
        /// Nanoseconds after which a run is killed.
        public var timeout: Int64 = 10_000_000_000

        enum CodingKeys: String, CodingKey {
            case command = "Command"
            case interval = "Interval"
            case timeout = "Timeout"
        }
    }

    /// The allowed times in nanoseconds, from 100 ms to an hour.
    private static let times: ClosedRange<Int64> = 100_000_000...3_600_000_000_000
    private static let retries = 1...1_000

    public var readiness: TaskCheck?
    public var leader: TaskCheck?
    public var handover: Handover?
    public var report: Report?

    /// Whether a label is one of the two checks, the report command, or an option of them.
    public static func isLabel(_ key: String) -> Bool {
        [Label.ready.name, Label.leader.name, Label.report.name].contains {
            key == $0 || key.hasPrefix(bytes: $0 + ".")
        }
    }

    /// Reads the labels of a service. Nil if they ask for no check.
    public init?(labels: [String: String]?) throws(Mistake) {
        guard let labels, labels.keys.contains(where: Self.isLabel) else { return nil }
        var unread = labels.filter { Self.isLabel($0.key) }
        readiness = try Self.takeCheck(Label.ready.name, from: &unread)
        leader = try Self.takeCheck(Label.leader.name, from: &unread)
        if leader != nil, let text = unread.removeValue(forKey: Label.handover.name) {
            guard let command = TaskCheck.Probe.arguments(of: text) else {
                throw Self.mistake(Label.handover.name, text, "a command")
            }
            var given = Handover(command: command)
            if let time = try Self.takeTime(Label.handover.name + ".timeout", from: &unread) { given.timeout = time }
            handover = given
        }
        report = try Self.takeReport(from: &unread)
        guard let key = unread.keys.min() else { return }
        throw Mistake(
            label: key,
            description: "the label \(key.prefix(80)) is unknown, or the check that it belongs to is not set. "
                + "A check has the options interval, timeout and retries, and a leader check also handover and handover.timeout. "
                + "A report has interval and timeout"
        )
    }

    private static func takeCheck(_ label: String, from labels: inout [String: String]) throws(Mistake) -> TaskCheck? {
        guard let text = labels.removeValue(forKey: label) else { return nil }
        guard let probe = TaskCheck.Probe(text) else {
            throw mistake(label, text, "http:PORT/PATH, tcp:PORT or cmd:COMMAND")
        }
        var check = TaskCheck(probe)
        if let time = try takeTime(label + ".interval", from: &labels) { check.interval = time }
        if let time = try takeTime(label + ".timeout", from: &labels) { check.timeout = time }
        if let text = labels.removeValue(forKey: label + ".retries") {
            guard let count = Int(text), retries.contains(count) else {
                throw mistake(label + ".retries", text, "a number from 1 to 1000")
            }
            check.retries = count
        }
        return check
    }

    private static func takeReport(from labels: inout [String: String]) throws(Mistake) -> Report? {
        guard let text = labels.removeValue(forKey: Label.report.name) else { return nil }
        guard let command = TaskCheck.Probe.arguments(of: text) else {
            throw mistake(Label.report.name, text, "a command")
        }
        var report = Report(command: command)
        if let time = try takeTime(Label.report.name + ".interval", from: &labels) { report.interval = time }
        if let time = try takeTime(Label.report.name + ".timeout", from: &labels) { report.timeout = time }
        return report
    }

    private static func takeTime(_ label: String, from labels: inout [String: String]) throws(Mistake) -> Int64? {
        guard let text = labels.removeValue(forKey: label) else { return nil }
        guard let time = Quantity.nanoseconds(text), times.contains(time) else {
            throw mistake(label, text, "a duration from 100ms to 1h")
        }
        return time
    }

    private static func mistake(_ label: String, _ value: String, _ expected: String) -> Mistake {
        Mistake(label: label, description: "the label \(label) must be \(expected), not '\(value.prefix(60))'")
    }

    enum CodingKeys: String, CodingKey {
        case readiness = "Readiness"
        case leader = "Leader"
        case handover = "Handover"
        case report = "Report"
    }
}

extension ServiceSpec {
    /// Whether its name leads to one leader.
    public var hasLeaderCheck: Bool { labels?[Label.leader.name] != nil }
}

extension TaskSpec {
    /// Whether a readiness check or a leader check decides on its traffic.
    public var hasTrafficChecks: Bool { checks?.readiness != nil || checks?.leader != nil }

    /// The longest that a stop takes on the node, including the handover of a leader.
    public var stopLimit: Duration? {
        containerSpec.map { $0.stopLimit + .nanoseconds(checks?.handover?.timeout ?? 0) }
    }
}
