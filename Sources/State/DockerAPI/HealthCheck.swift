/// How a container is asked whether it is well (Engine API `HealthConfig`): of an image, a container or a service. What is absent,
/// zero or empty is the image's, then Docker's default.
public struct HealthCheck: Codable, Sendable, Hashable {
    /// `["NONE"]`, `["CMD", argument...]` or `["CMD-SHELL", command]`.
    public var test: [String]?
    /// Nanoseconds from the end of one check to the next.
    public var interval: Int64?
    /// Nanoseconds that a check may take.
    public var timeout: Int64?
    /// Nanoseconds after the start in which failures do not count, until the first success.
    public var startPeriod: Int64?
    /// Nanoseconds between checks in the start period, until the first success.
    public var startInterval: Int64?
    /// Failures in a row that make a container unhealthy.
    public var retries: Int?

    public init(
        test: [String]? = nil, interval: Int64? = nil, timeout: Int64? = nil, startPeriod: Int64? = nil,
        startInterval: Int64? = nil, retries: Int? = nil
    ) {
        self.test = test
        self.interval = interval
        self.timeout = timeout
        self.startPeriod = startPeriod
        self.startInterval = startInterval
        self.retries = retries
    }

    enum CodingKeys: String, CodingKey {
        case test = "Test"
        case interval = "Interval"
        case timeout = "Timeout"
        case startPeriod = "StartPeriod"
        case startInterval = "StartInterval"
        case retries = "Retries"
    }

    /// Turns off what the image has.
    public static let none = HealthCheck(test: ["NONE"])

    /// The shortest time that each of them takes: a millisecond.
    private static let shortest: Int64 = 1_000_000

    /// Why it cannot be used, as Docker says it; nil if it can.
    public var problem: String? {
        let times = [
            ("Interval", interval), ("Timeout", timeout), ("StartPeriod", startPeriod),
            ("StartInterval", startInterval),
        ]
        for (name, time) in times where (time ?? 0) != 0 && (time ?? 0) < Self.shortest {
            return "\(name) in Healthcheck cannot be less than 1ms"
        }
        if (retries ?? 0) < 0 { return "Retries in Healthcheck cannot be negative" }
        switch test?.first {
        case nil, "", "NONE", "CMD", "CMD-SHELL": return nil
        default: return "unknown type of Healthcheck '\(test?.first?.prefix(80) ?? "")': use NONE, CMD or CMD-SHELL"
        }
    }

    /// With what is left out taken from the image's.
    public func completed(by image: HealthCheck?) -> HealthCheck {
        guard let image else { return self }
        let given = { (number: Int64?) in number == 0 ? nil : number }
        return HealthCheck(
            test: test?.isEmpty ?? true ? image.test : test, interval: given(interval) ?? image.interval,
            timeout: given(timeout) ?? image.timeout, startPeriod: given(startPeriod) ?? image.startPeriod,
            startInterval: given(startInterval) ?? image.startInterval,
            retries: retries == 0 ? image.retries : retries ?? image.retries)
    }

    /// Whether there is anything to run.
    public var isActive: Bool { command(shell: []) != nil }

    /// The command to run; nil if nothing is checked.
    ///
    /// - Parameter shell: runs a command of one string.
    public func command(shell: [String]) -> [String]? {
        guard let test, test.count > 1 else { return nil }
        switch test[0] {
        case "CMD": return Array(test.dropFirst())
        case "CMD-SHELL": return shell + test.dropFirst()
        default: return nil
        }
    }
}
