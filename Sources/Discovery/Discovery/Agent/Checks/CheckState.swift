import Platform

/// The result of one run of a check, or a client's word on it.
struct CheckResult: Sendable, Hashable {
    var status: CatalogCheck.Status
    var output: String
}

/// How a check stands by its results and the time. Pure: both are passed in, the time as what has passed since some start.
///
/// Source: Consul, agent/checks/check.go.
struct CheckState: Sendable, Equatable {
    /// An action that is due.
    enum Due: Sendable {
        /// A run, whose result is to be handed in. There is no second one before.
        case run
        /// Its service has to be removed.
        case removal
    }

    private(set) var status: CatalogCheck.Status
    private(set) var output = ""
    private var successes: Int
    private var failures: Int
    /// Of what is known now.
    private var known: Duration
    /// Since it is critical.
    private var critical: Duration?
    /// When the last word ceases to count.
    private var expiry: Duration?
    /// Nil while it runs, and where nothing is run.
    private var nextRun: Duration?

    var result: CheckResult { CheckResult(status: status, output: output) }

    /// - Parameter pause: before the first run.
    init(_ definition: CheckDefinition, at now: Duration, pause: Duration) {
        status = definition.status ?? .critical
        successes = definition.successBeforePassing
        failures = definition.failuresBeforeCritical
        known = now
        if status == .critical { critical = now }
        plan(definition, at: now, pause: pause)
    }

    /// The check is defined anew: how it stands stays.
    mutating func redefine(_ definition: CheckDefinition, at now: Duration, pause: Duration) {
        successes = definition.successBeforePassing
        failures = definition.failuresBeforeCritical
        plan(definition, at: now, pause: pause)
    }

    private mutating func plan(_ definition: CheckDefinition, at now: Duration, pause: Duration) {
        expiry = nil
        nextRun = nil
        switch definition.kind {
        case .ttl: expiry = now + definition.ttl
        case .http, .tcp, .udp, .grpc, .docker, .script: nextRun = now + min(pause, definition.interval)
        case .alias, .maintenance, nil: break
        }
    }

    /// When something is due next.
    func next(_ definition: CheckDefinition) -> Duration? {
        [expiry, nextRun, removal(definition)].compactMap { $0 }.min()
    }

    private func removal(_ definition: CheckDefinition) -> Duration? {
        guard definition.deregisterAfter > .zero, !definition.serviceID.isEmpty else { return nil }
        return critical.map { $0 + definition.deregisterAfter }
    }

    /// The result of a run; it counts once there are enough of its kind in a row.
    mutating func take(_ result: CheckResult, of definition: CheckDefinition, at now: Duration) {
        nextRun = now + definition.interval
        if result.status == .critical {
            (failures, successes) = (failures + 1, 0)
            if failures >= definition.failuresBeforeCritical {
                set(result, at: now)
            } else if definition.failuresBeforeWarning > 0, failures >= definition.failuresBeforeWarning {
                set(CheckResult(status: .warning, output: result.output), at: now)
            }
        } else {
            (successes, failures) = (successes + 1, 0)
            if successes >= definition.successBeforePassing { set(result, at: now) }
        }
    }

    /// Somebody's word on a check with a TTL, which begins anew.
    mutating func hear(_ result: CheckResult, of definition: CheckDefinition, at now: Duration) {
        expiry = now + definition.ttl
        set(result, at: now)
    }

    /// How what it is an alias of stands.
    mutating func follow(_ result: CheckResult, at now: Duration) { set(result, at: now) }

    /// Does what the time brings, and says what somebody else has to do.
    mutating func advance(_ definition: CheckDefinition, to now: Duration) -> Due? {
        if let end = expiry, end <= now {
            expiry = nil
            set(Self.expired(after: output), at: now)
        }
        if let end = removal(definition), end <= now { return .removal }
        guard let begin = nextRun, begin <= now else { return nil }
        nextRun = nil
        return .run
    }

    private mutating func set(_ result: CheckResult, at now: Duration) {
        (status, output, known) = (result.status, result.output, now)
        critical = status == .critical ? critical ?? now : nil
    }

    private static func expired(after output: String) -> CheckResult {
        let text = output.isEmpty ? "" : " (last output before timeout follows): \(output)"
        return CheckResult(status: .critical, output: "TTL expired" + text)
    }

    // MARK: Across restarts

    /// The check's state on disk.
    struct Record: Codable, Sendable, Hashable {
        var status: CatalogCheck.Status
        var output: String
        /// When that was known.
        var time: Timestamp

        fileprivate var result: CheckResult { CheckResult(status: status, output: output) }
    }

    func record(at now: Duration, wall: Timestamp) -> Record {
        Record(status: status, output: output, time: wall + (known - now))
    }

    /// The check after a restart of this program: it stands as before, and a word counts for as long as it would have.
    ///
    /// - Parameter isSameBoot: false if the machine has started since. Then nothing that ran is known to run.
    mutating func restore(
        _ record: Record, of definition: CheckDefinition, isSameBoot: Bool, at now: Duration, wall: Timestamp
    ) {
        guard definition.kind != .maintenance else { return }
        let age = max(.zero, wall - record.time)
        if !isSameBoot {
            expiry = nil
            set(CheckResult(status: .critical, output: "The machine has started since the last result"), at: now)
        } else if definition.kind == .ttl, age >= definition.ttl {
            expiry = nil
            set(record.status == .critical ? record.result : Self.expired(after: record.output), at: now)
        } else {
            set(record.result, at: now)
            known = now - age
            if definition.kind == .ttl { expiry = known + definition.ttl }
        }
    }
}
