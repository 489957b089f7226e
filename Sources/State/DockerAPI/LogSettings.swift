/// Where a container's output goes: a log driver of Docker's with its options, checked. Every driver but `none` also keeps the
/// output on the node, so that `docker logs` works with all of them.
public struct LogSettings: Sendable, Equatable {
    /// The drivers by their names in Docker.
    public enum Driver: String, Sendable, CaseIterable {
        case file = "json-file"
        case local
        case none
        case syslog
        case journald
        case gelf
        case fluentd

        /// Whether the output is sent on to another program.
        public var forwards: Bool { ![.file, .local, .none].contains(self) }
    }

    /// The options that every driver which forwards takes.
    private static let common: Set<String> = [
        "tag", "labels", "labels-regex", "env", "env-regex", "mode", "max-buffer-size", "cache-disabled",
        "cache-max-size",
        "cache-max-file",
    ]
    private static let own: [Driver: Set<String>] = [
        .syslog: [
            "syslog-address", "syslog-facility", "syslog-format", "syslog-tls-ca-cert", "syslog-tls-cert",
            "syslog-tls-key", "syslog-tls-skip-verify",
        ],
        .gelf: ["gelf-address", "gelf-compression-type", "gelf-tcp-max-reconnect", "gelf-tcp-reconnect-delay"],
        .fluentd: [
            "fluentd-address", "fluentd-async", "fluentd-async-connect", "fluentd-buffer-limit", "fluentd-retry-wait",
            "fluentd-max-retries", "fluentd-sub-second-precision",
        ],
    ]

    public let driver: Driver
    public let options: [String: String]
    /// How much of the output the node keeps.
    public let limits: LogLimits

    /// `json-file` without options.
    public static let standard = LogSettings(.file, [:], LogLimits())

    private init(_ driver: Driver, _ options: [String: String], _ limits: LogLimits) {
        (self.driver, self.options, self.limits) = (driver, options, limits)
    }

    /// - Parameter name: nil or empty for `json-file`.
    public init(driver name: String?, options: [String: String]) throws(LogLimits.Refusal) {
        let name = name.flatMap { $0.isEmpty ? nil : $0 } ?? Driver.file.rawValue
        guard let driver = Driver(rawValue: name) else {
            let known = Driver.allCases.map(\.rawValue).joined(separator: ", ")
            throw .invalid("the log driver '\(name.prefix(80))' is not supported. Supported drivers: \(known)")
        }
        self.driver = driver
        self.options = options
        for name in ["labels-regex", "env-regex"] where options[name].map(Self.hasTooManyRepetitions) == true {
            throw .invalid("the repetition counts of \(name) multiply to more than \(Self.mostRepetitions)")
        }
        switch driver {
        case .none:
            limits = LogLimits()
            if let option = options.keys.sorted().first { throw Self.unknown(option, driver) }
        case .file, .local:
            // The output is kept as it comes, so there is nothing to compress.
            var own = options
            if let compress = own.removeValue(forKey: "compress"), compress != "true", compress != "false" {
                throw .invalid("compress must be true or false, not '\(compress.prefix(80))'")
            }
            // `docker logs --details` shows labels and variables.
            for name in ["labels", "labels-regex", "env", "env-regex", "tag", "mode", "max-buffer-size"] {
                own[name] = nil
            }
            let base = driver == .local ? ["max-size": "20m", "max-file": "5"] : [:]
            limits = try LogLimits(options: base.merging(own) { $1 })
        default:
            let known = Self.common.union(Self.own[driver] ?? [])
            if let option = options.keys.sorted().first(where: { !known.contains($0) }) {
                throw Self.unknown(option, driver)
            }
            var kept: [String: String] = [:]
            kept["max-size"] = options["cache-max-size"]
            kept["max-file"] = options["cache-max-file"]
            limits = try LogLimits(options: kept)
        }
    }

    private static func unknown(_ option: String, _ driver: Driver) -> LogLimits.Refusal {
        .invalid("unknown log opt '\(option.prefix(80))' for \(driver.rawValue) log driver")
    }
}
