import Model
package import Planning
import Platform

/// How many replicas a service should have, as its labels say.
package struct ScalePolicy {
    /// Something that the tasks use, and how much of it each should.
    struct Target {
        enum Measure { case processor, memory, metric, requests }

        let measure: Measure
        /// In thousandths of a CPU, bytes, or as the metric counts.
        let perTask: Double
        /// `CPU`, `memory`, or the name of the metric.
        let name: String
        /// Of the reservation or the limit; nil for a metric.
        let share: Double?

        func value(_ usage: TaskUsage) -> Double? {
            switch measure {
            case .processor: Double(usage.milliCPUs)
            case .memory: Double(usage.memory)
            case .metric: usage.metric
            case .requests: usage.requests
            }
        }

        /// The meaning of an `average` for each task: `CPU at 93%, wanted are 70%`.
        func words(_ average: Double) -> String {
            guard let share else {
                return "\(name) at \(Self.number(average)) per task, the target is \(Self.number(perTask))"
            }
            let percent = { (share: Double) in "\(Int(min(share * 100, 1e9).rounded()))%" }
            return "\(name) at \(percent(average / perTask * share)), the target is \(percent(share))"
        }

        private static func number(_ value: Double) -> String {
            let tenths = (min(max(value, -1e12), 1e12) * 10).rounded() / 10
            return tenths == tenths.rounded() ? "\(Int64(tenths))" : "\(tenths)"
        }
    }

    enum Defaults {
        static let cooldown: Duration = .seconds(300)
    }

    let bounds: ClosedRange<Int>
    /// None if only the schedule counts.
    let targets: [Target]
    let schedule: ReplicaSchedule?
    /// From a change to the next one that takes tasks away, and how long fewer must do before that.
    let cooldown: Duration
}

/// The labels that scale a service.
package enum ScaleLabel {
    package static let prefix = ServiceSpec.scalePrefix
    static let min = prefix + "min"
    static let max = prefix + "max"
    static let processor = prefix + "cpu"
    static let memory = prefix + "memory"
    static let metric = ScaleMetric.label
    static let metricTarget = prefix + "metric.target"
    package static let requests = prefix + "requests"
    package static let schedule = prefix + "schedule"
    package static let timeZone = prefix + "schedule.timezone"
    static let cooldown = prefix + "cooldown"

    static let all: Set<String> = [
        min, max, processor, memory, metric, metricTarget, requests, schedule, timeZone, cooldown,
    ]
}

extension ServiceSpec {
    /// The labels that say how, to see whether they have changed.
    package var scaleLabels: [String: String] { (labels ?? [:]).filter { $0.key.hasPrefix(bytes: ScaleLabel.prefix) } }

    /// Nil for what users scale themselves.
    ///
    /// - Throws: what is wrong with the labels.
    package func scalePolicy() throws(JobSchedule.Failure) -> ScalePolicy? {
        guard isScaled else { return nil }
        if let unknown = scaleLabels.keys.sorted().first(where: { !ScaleLabel.all.contains($0) }) {
            throw Self.wrong(unknown, "does not exist. The manual lists all labels")
        }
        guard mode == nil || mode?.replicated != nil else {
            throw Self.wrong(scaleLabels.keys.sorted()[0], "needs a replicated service")
        }
        let schedule = try replicaSchedule()
        let targets = try scaleTargets()
        guard !targets.isEmpty || schedule != nil else {
            throw JobSchedule.Failure(
                description:
                    "the labels \(ScaleLabel.prefix)* need one of \(ScaleLabel.processor), \(ScaleLabel.memory), "
                    + "\(ScaleLabel.requests), \(ScaleLabel.metric) and \(ScaleLabel.schedule)")
        }
        guard let highest = try number(ScaleLabel.max) ?? (targets.isEmpty ? Self.mostReplicas : nil) else {
            throw JobSchedule.Failure(
                description: "the label \(ScaleLabel.max) is missing: it sets the maximum number of replicas")
        }
        // Tasks that do not run use nothing, so that nothing would bring them back.
        let lowest = try number(ScaleLabel.min) ?? (targets.isEmpty ? 0 : 1)
        guard lowest > 0 || targets.isEmpty else { throw Self.wrong(ScaleLabel.min, "must be 1 or more") }
        guard lowest <= highest else {
            throw Self.wrong(ScaleLabel.min, "must not be greater than \(ScaleLabel.max)")
        }
        var cooldown = ScalePolicy.Defaults.cooldown
        if let text = labels?[ScaleLabel.cooldown] {
            guard let nanoseconds = Quantity.nanoseconds(text), nanoseconds <= 86_400_000_000_000 else {
                throw Self.wrong(ScaleLabel.cooldown, "must be a duration such as 5m, at most 24h")
            }
            cooldown = .nanoseconds(nanoseconds)
        }
        return ScalePolicy(bounds: lowest...highest, targets: targets, schedule: schedule, cooldown: cooldown)
    }

    private static let mostReplicas = Int(ServiceMode.replicaLimit)

    static func wrong(_ label: String, _ rule: String) -> JobSchedule.Failure {
        JobSchedule.Failure(description: "the label \(label.prefix(60)) \(rule)")
    }

    private func number(_ label: String) throws(JobSchedule.Failure) -> Int? {
        guard let text = labels?[label] else { return nil }
        guard let number = Int(text), (0...Self.mostReplicas).contains(number) else {
            throw Self.wrong(label, "must be a number of replicas, not '\(text.prefix(60))'")
        }
        return number
    }

    private func scaleTargets() throws(JobSchedule.Failure) -> [ScalePolicy.Target] {
        let resources = taskTemplate.resources
        var targets: [ScalePolicy.Target] = []
        if let share = try share(ScaleLabel.processor) {
            let nanoCPUs = [resources?.reservations?.nanoCPUs, resources?.limits?.nanoCPUs].lazy.compactMap { $0 }
                .first { $0 > 0 }
            guard let nanoCPUs else {
                throw Self.wrong(
                    ScaleLabel.processor,
                    "needs CPUs that are reserved or limited, such as --reserve-cpu 0.5 or deploy.resources")
            }
            targets.append(
                .init(measure: .processor, perTask: Double(nanoCPUs) / 1e6 * share, name: "CPU", share: share))
        }
        if let share = try share(ScaleLabel.memory) {
            let bytes = [resources?.reservations?.memoryBytes, resources?.limits?.memoryBytes].lazy.compactMap { $0 }
                .first { $0 > 0 }
            guard let bytes else {
                throw Self.wrong(
                    ScaleLabel.memory,
                    "needs memory that is reserved or limited, such as --reserve-memory 256M or deploy.resources")
            }
            targets.append(.init(measure: .memory, perTask: Double(bytes) * share, name: "memory", share: share))
        }
        if let text = labels?[ScaleLabel.requests] {
            guard let target = Double(text), target > 0, target.isFinite else {
                throw Self.wrong(ScaleLabel.requests, "must be the requests per second that each task should get")
            }
            targets.append(.init(measure: .requests, perTask: target, name: "requests per second", share: nil))
        }
        if let text = labels?[ScaleLabel.metric] {
            let metric: ScaleMetric
            do { metric = try ScaleMetric(text) } catch { throw Self.wrong(ScaleLabel.metric, "is wrong: \(error)") }
            guard let target = labels?[ScaleLabel.metricTarget].flatMap({ Double($0) }), target > 0, target.isFinite
            else {
                throw Self.wrong(ScaleLabel.metricTarget, "must be the target value of \(metric.name) per task")
            }
            targets.append(.init(measure: .metric, perTask: target, name: metric.name, share: nil))
        } else if labels?[ScaleLabel.metricTarget] != nil {
            throw Self.wrong(ScaleLabel.metricTarget, "needs the label \(ScaleLabel.metric)")
        }
        return targets
    }

    /// 0.7 of `70%`.
    private func share(_ label: String) throws(JobSchedule.Failure) -> Double? {
        guard let text = labels?[label] else { return nil }
        let digits = text.utf8.last == UInt8(ascii: "%") ? text.dropLast() : text[...]
        guard let percent = Int(digits), (1...1000).contains(percent) else {
            throw Self.wrong(label, "must be a percentage such as 70%, not '\(text.prefix(60))'")
        }
        return Double(percent) / 100
    }

    private func replicaSchedule() throws(JobSchedule.Failure) -> ReplicaSchedule? {
        let zoneName = labels?[ScaleLabel.timeZone]
        guard let text = labels?[ScaleLabel.schedule] else {
            if zoneName != nil { throw Self.wrong(ScaleLabel.timeZone, "needs the label \(ScaleLabel.schedule)") }
            return nil
        }
        let zone: TimeZoneRules
        do { zone = try .named(zoneName ?? "UTC") } catch {
            throw Self.wrong(ScaleLabel.timeZone, "is wrong: \(error)")
        }
        do { return try ReplicaSchedule(text, in: zone) } catch {
            throw Self.wrong(ScaleLabel.schedule, "is wrong: \(error)")
        }
    }
}
