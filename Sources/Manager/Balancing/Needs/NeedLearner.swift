import Model
import Planning
import Platform
import Scheduler
package import Store

/// Turns usage reports into `LearnedUsage`. Pure.
///
/// The need of a service rises with each new peak, and falls to the peak of the last days. Only clear changes are written, so a steady
/// cluster writes nothing. A new leader keeps the stored values, and starts its own observation.
package struct NeedLearner {
    enum Limits {
        /// How long the tasks of a service are observed before its need may fall.
        static let window: Duration = .seconds(3 * 86_400)
        /// The time constant of the CPU average. A program that is busy while it starts does not need a CPU for good.
        static let cpuAverage: Duration = .seconds(300)
        /// A longer gap between two surveys does not count as observed.
        static let longestGap: Duration = .seconds(300)
        /// For how long the kill of a child process counts as a peak. It spans at least one survey.
        static let recentKill: Duration = .seconds(90)
        /// A peak is written if it exceeds the stored need by these amounts and by `slack`.
        static let noise = ComputeSize(memoryBytes: 8 << 20, milliCPUs: 50)
        /// How long the use of other programs must differ from the stored value, by a tenth of the node.
        static let othersWindow: Duration = .seconds(300)
    }

    private struct ServiceWatch {
        var milliCPUs = 0.0
        var peak = ComputeSize.zero
        var observed = Duration.zero
    }

    private struct NodeWatch {
        var least: ComputeSize
        var most: ComputeSize
        let begin: Duration
    }

    private var services: [String: ServiceWatch] = [:]
    private var nodes: [String: NodeWatch] = [:]
    private var lastSurvey: Duration?

    package init() {}

    /// - Parameter now: by a monotonic clock.
    package mutating func learn(from survey: UsageSurvey, at now: Duration, _ transaction: inout Transaction) throws {
        let passed = min(now - (lastSurvey ?? now), Limits.longestGap)
        lastSurvey = now
        let snapshot = transaction.snapshot
        services = services.filter { snapshot.has(Service.self, $0.key) }
        nodes = nodes.filter { survey.nodes[$0.key] != nil }
        var uses = survey.services
        // A killed process no longer shows in the use of its task.
        for task in survey.tasksWithKills where transaction.now - (task.lastMemoryKill ?? .zero) < Limits.recentKill {
            let wanted = task.exceededMemoryLimit ?? survey.use(of: task).memoryBytes / 2 * 3
            uses[task.serviceID] = uses[task.serviceID]?.atLeast(ComputeSize(memoryBytes: wanted, milliCPUs: 0))
        }
        for (id, use) in uses.sorted(by: { $0.key < $1.key }) where snapshot.has(Service.self, id) {
            let stored = snapshot.get(LearnedUsage.self, id)
            if let need = observe(use, ofService: id, stored, for: passed, at: transaction.now) {
                try transaction.learn(need, of: id)
            }
        }
        for (id, use) in survey.nodes.sorted(by: { $0.key < $1.key }) {
            if let others = observe(use, ofNode: id, snapshot.learnedUsage(of: id) ?? .zero, at: now) {
                try transaction.learn(others, of: id)
            }
        }
        for row in snapshot.all(LearnedUsage.self)
        where !snapshot.has(Service.self, row.id) && !snapshot.has(Node.self, row.id) {
            transaction.delete(LearnedUsage.self, row.id)
        }
    }

    /// The need to store; nil if the stored one is good enough.
    private mutating func observe(
        _ use: ComputeSize, ofService id: String, _ stored: LearnedUsage?, for passed: Duration, at now: Timestamp
    ) -> ComputeSize? {
        var watch = services[id] ?? ServiceWatch()
        defer { services[id] = watch }
        watch.observed += passed
        watch.milliCPUs += (Double(use.milliCPUs) - watch.milliCPUs) * (passed / (passed + Limits.cpuAverage))
        watch.peak = watch.peak.atLeast(ComputeSize(memoryBytes: use.memoryBytes, milliCPUs: Int64(watch.milliCPUs)))
        let peak = watch.peak
        let need = peak + Self.slack(peak)
        guard let stored else { return need }
        if peak - (stored.size + Self.slack(stored.size) + Limits.noise) != .zero { return need.atLeast(stored.size) }
        guard watch.observed >= Limits.window else { return nil }
        watch = ServiceWatch(milliCPUs: watch.milliCPUs)
        // A kill for memory may have raised it within the window.
        guard now - stored.updatedAt >= Limits.window else { return nil }
        return stored.size - (need + Self.slack(need) + Limits.noise) != .zero ? need : nil
    }

    /// The use of other programs to store; nil if the stored one is good enough.
    private mutating func observe(
        _ use: UsageSurvey.NodeUse, ofNode id: String, _ stored: ComputeSize, at now: Duration
    )
        -> ComputeSize?
    {
        var watch = nodes[id] ?? NodeWatch(least: use.others, most: use.others, begin: now)
        watch.least = watch.least.atMost(use.others)
        watch.most = watch.most.atLeast(use.others)
        guard now - watch.begin >= Limits.othersWindow else {
            nodes[id] = watch
            return nil
        }
        nodes[id] = nil
        let nearest = stored.atLeast(watch.least).atMost(watch.most)
        let step = ComputeSize(memoryBytes: use.size.memoryBytes / 10, milliCPUs: use.size.milliCPUs / 10)
        return nearest - stored - step != .zero || stored - nearest - step != .zero ? nearest : nil
    }

    /// The margin above a peak, so that the next one, which is slightly higher, is not written.
    private static func slack(_ size: ComputeSize) -> ComputeSize {
        ComputeSize(memoryBytes: size.memoryBytes / 20, milliCPUs: size.milliCPUs / 10)
    }
}

extension Transaction {
    fileprivate mutating func learn(_ size: ComputeSize, of id: String) throws {
        var row = get(LearnedUsage.self, id) ?? LearnedUsage(id: id, createdAt: now, size: size)
        row.size = size
        try put(row)
    }
}
