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

extension ServiceSpec {
    /// The labels that say how, to see whether they have changed.
    package var scaleLabels: [String: String] { (labels ?? [:]).filter { $0.key.hasPrefix(bytes: Label.scalePrefix) } }

    /// Nil for what users scale themselves.
    ///
    /// - Throws: what is wrong with the labels.
    package func scalePolicy() throws(JobSchedule.Failure) -> ScalePolicy? {
        guard isScaled else { return nil }
        if let unknown = scaleLabels.keys.sorted().first(where: { Label.declaration(of: $0) == nil }) {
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
                    "the labels \(Label.scalePrefix)* need one of \(Label.scaleCPU), \(Label.scaleMemory), "
                    + "\(Label.scaleRequests), \(Label.scaleMetric) and \(Label.scaleSchedule)")
        }
        guard let highest = try number(Label.scaleMax.name) ?? (targets.isEmpty ? Self.mostReplicas : nil) else {
            throw JobSchedule.Failure(
                description: "the label \(Label.scaleMax) is missing: it sets the maximum number of replicas")
        }
        // Tasks that do not run use nothing, so that nothing would bring them back.
        let lowest = try number(Label.scaleMin.name) ?? (targets.isEmpty ? 0 : 1)
        guard lowest > 0 || targets.isEmpty else { throw Self.wrong(Label.scaleMin.name, "must be 1 or more") }
        guard lowest <= highest else {
            throw Self.wrong(Label.scaleMin.name, "must not be greater than \(Label.scaleMax)")
        }
        var cooldown = ScalePolicy.Defaults.cooldown
        if let text = labels?[Label.scaleCooldown.name] {
            guard let nanoseconds = Quantity.nanoseconds(text), nanoseconds <= 86_400_000_000_000 else {
                throw Self.wrong(Label.scaleCooldown.name, "must be a duration such as 5m, at most 24h")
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
        if let share = try share(Label.scaleCPU.name) {
            let nanoCPUs = [resources?.reservations?.nanoCPUs, resources?.limits?.nanoCPUs].lazy.compactMap { $0 }
                .first { $0 > 0 }
            guard let nanoCPUs else {
                throw Self.wrong(
                    Label.scaleCPU.name,
                    "needs CPUs that are reserved or limited, such as --reserve-cpu 0.5 or deploy.resources")
            }
            targets.append(
                .init(measure: .processor, perTask: Double(nanoCPUs) / 1e6 * share, name: "CPU", share: share))
        }
        if let share = try share(Label.scaleMemory.name) {
            let bytes = [resources?.reservations?.memoryBytes, resources?.limits?.memoryBytes].lazy.compactMap { $0 }
                .first { $0 > 0 }
            guard let bytes else {
                throw Self.wrong(
                    Label.scaleMemory.name,
                    "needs memory that is reserved or limited, such as --reserve-memory 256M or deploy.resources")
            }
            targets.append(.init(measure: .memory, perTask: Double(bytes) * share, name: "memory", share: share))
        }
        if let text = labels?[Label.scaleRequests.name] {
            guard let target = Double(text), target > 0, target.isFinite else {
                throw Self.wrong(Label.scaleRequests.name, "must be the requests per second that each task should get")
            }
            targets.append(.init(measure: .requests, perTask: target, name: "requests per second", share: nil))
        }
        if let text = labels?[Label.scaleMetric.name] {
            let metric: ScaleMetric
            do { metric = try ScaleMetric(text) } catch {
                throw Self.wrong(Label.scaleMetric.name, "is wrong: \(error)")
            }
            guard let target = labels?[Label.scaleMetricTarget.name].flatMap({ Double($0) }), target > 0,
                target.isFinite
            else {
                throw Self.wrong(Label.scaleMetricTarget.name, "must be the target value of \(metric.name) per task")
            }
            targets.append(.init(measure: .metric, perTask: target, name: metric.name, share: nil))
        } else if labels?[Label.scaleMetricTarget.name] != nil {
            throw Self.wrong(Label.scaleMetricTarget.name, "needs the label \(Label.scaleMetric)")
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
        let zoneName = labels?[Label.scaleTimeZone.name]
        guard let text = labels?[Label.scaleSchedule.name] else {
            if zoneName != nil { throw Self.wrong(Label.scaleTimeZone.name, "needs the label \(Label.scaleSchedule)") }
            return nil
        }
        let zone: TimeZoneRules
        do { zone = try .named(zoneName ?? "UTC") } catch {
            throw Self.wrong(Label.scaleTimeZone.name, "is wrong: \(error)")
        }
        do { return try ReplicaSchedule(text, in: zone) } catch {
            throw Self.wrong(Label.scaleSchedule.name, "is wrong: \(error)")
        }
    }
}
