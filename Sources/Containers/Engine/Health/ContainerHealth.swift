import DockerAPI
public import Platform

/// How well a container is, by its last checks. Pure: results and times are passed in.
///
/// Source: moby, daemon/health.go.
public struct ContainerHealth: Codable, Sendable, Equatable {
    /// By their names in the Engine API.
    public enum Status: String, Codable, Sendable {
        /// No check has succeeded yet, and not enough have failed.
        case starting
        case healthy
        case unhealthy
    }

    /// The result of one check.
    public struct Check: Codable, Sendable, Equatable {
        public var start: Timestamp
        public var end: Timestamp
        /// 0 is success; -1 where the check took too long or could not run.
        public var code: Int32
        public var output: String

        public init(start: Timestamp, end: Timestamp, code: Int32, output: String) {
            self.start = start
            self.end = end
            self.code = code
            self.output = output
        }
    }

    enum Limits {
        /// How many results are kept.
        static let checks = 5
        /// Bytes that are kept of what a check prints.
        static let outputBytes = 4_096
        /// Bytes of `lastFailure`.
        static let summaryBytes = 200
    }

    enum Defaults {
        static let interval: Duration = .seconds(30)
        static let timeout: Duration = .seconds(30)
        static let startInterval: Duration = .seconds(5)
        static let retries = 3
    }

    public private(set) var status = Status.starting
    /// Failures in a row that count.
    public private(set) var failures = 0
    /// Oldest first.
    public private(set) var checks: [Check] = []

    /// A container that has just started. Results of an earlier run stay.
    init(after former: ContainerHealth? = nil) { checks = former?.checks ?? [] }

    /// The output of the last check as one short line; nil if that check succeeded. Of a long output it is the last line, where programs
    /// put their error.
    public var lastFailure: String? {
        guard let check = checks.last, check.code != 0 else { return nil }
        let lines = check.output.utf8.split { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r") }
            .map { Terminal.harmless(String(decoding: $0, as: UTF8.self)).split(byte: " ").joined(separator: " ") }
            .filter { !$0.isEmpty }
        guard let last = lines.last else { return "exit status \(check.code), no output" }
        let whole = lines.joined(separator: " ")
        return whole.utf8.count <= Limits.summaryBytes ? whole : Self.text(Array(last.utf8), limit: Limits.summaryBytes)
    }

    /// Records the result of a check.
    ///
    /// - Parameters:
    ///   - startLimit: see `ContainerSpecification.startLimit`.
    ///   - isInFirstStart: true keeps the container from becoming unhealthy.
    mutating func take(
        _ check: Check, of settings: HealthCheck, startedAt: Timestamp, startLimit: Int64? = nil,
        isInFirstStart: Bool = false
    ) {
        checks = checks.suffix(Limits.checks - 1) + [check]
        if check.code == 0 {
            status = .healthy
            failures = 0
            return
        }
        let startPeriod = Self.duration(settings.startPeriod) ?? .zero
        if status == .starting, check.start - startedAt < startPeriod { return }
        failures += 1
        if status == .starting, let limit = Self.duration(startLimit), check.start - startedAt < limit { return }
        if failures >= Self.retries(settings), !isInFirstStart { status = .unhealthy }
    }

    /// How long to wait for the next check.
    ///
    /// - Parameter last: the end of the one before in this run, or the start of the container.
    func pause(_ settings: HealthCheck, startedAt: Timestamp, last: Timestamp, now: Timestamp) -> Duration {
        let interval = Self.duration(settings.interval) ?? Defaults.interval
        let isEarly = status == .starting && now - startedAt < Self.duration(settings.startPeriod) ?? .zero
        let whole = isEarly ? Self.duration(settings.startInterval) ?? Defaults.startInterval : interval
        // The daemon may have been away; a clock that was set must not matter.
        return min(max(.zero, whole - max(.zero, now - last)), whole)
    }

    /// The output of a check as text, cut at the limit.
    static func text(_ bytes: [UInt8], limit: Int = Limits.outputBytes) -> String {
        var text = String.UnicodeScalarView()
        var length = 0
        // Bytes that are no text become longer.
        for scalar in String(decoding: bytes.prefix(Limits.outputBytes), as: UTF8.self).unicodeScalars {
            length += UTF8.width(scalar)
            if length > limit { break }
            text.append(scalar)
        }
        return String(text)
    }

    static func timeout(_ settings: HealthCheck) -> Duration { duration(settings.timeout) ?? Defaults.timeout }

    private static func retries(_ settings: HealthCheck) -> Int {
        settings.retries.flatMap { $0 > 0 ? $0 : nil } ?? Defaults.retries
    }

    private static func duration(_ nanoseconds: Int64?) -> Duration? {
        nanoseconds.flatMap { $0 > 0 ? .nanoseconds($0) : nil }
    }
}
