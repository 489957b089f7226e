internal import Engine
internal import Model
internal import Platform

/// Measures what a node and its tasks use, for one connection to a manager.
struct UsageMeter {
    enum Limits {
        /// Between two looks. Each has a little of its own, so that nodes do not speak together.
        static let interval: Duration = .seconds(10)
        /// From the first look, which has nothing to compare with, to the second.
        static let first: Duration = .seconds(2)
        /// Pages of containers that are read at the same time.
        static let pagesAtOnce = 32
    }

    private let worker: Worker
    private var sampler = UsageSampler()
    private var reports = UsageReports()

    private let jitter: @Sendable () -> Double

    /// - Parameter jitter: by how much longer than the interval each pause is.
    init(_ worker: Worker, jitter: @escaping @Sendable () -> Double = { 1 }) {
        self.worker = worker
        self.jitter = jitter
    }

    /// Measures and reports until the connection ends.
    mutating func run(_ connection: any DispatcherConnection) async throws {
        _ = await measure()
        let time = worker.loop.time
        try await time.pause(for: Limits.first)
        while true {
            let (tasks, node) = await measure()
            if let report = reports.next(tasks, node: node) { try await connection.send(.usage(report)) }
            try await time.pause(for: Limits.interval * jitter())
        }
    }

    private mutating func measure() async -> ([String: TaskUsage], NodeUsage?) {
        let tasks = await worker.measuredTasks
        let found = await worker.engine.consumption(of: tasks.map(\.containerID))
        let host = await worker.engine.hostConsumption()
        let now = worker.loop.time.monotonic
        let consumptions = tasks.compactMap { task in found[task.containerID].map { (task.id, $0) } }
        let readings = await read(tasks)
        return (
            sampler.usage(of: Dictionary(consumptions) { first, _ in first }, readings, at: now),
            sampler.usage(ofHost: host, at: now)
        )
    }

    /// The metrics that services are scaled by, from the containers themselves.
    private func read(_ tasks: [MeasuredTask]) async -> [String: MetricReading] {
        var rest = tasks.filter { $0.metric != nil }[...]
        var readings: [String: MetricReading] = [:]
        while !rest.isEmpty {
            let some = rest.prefix(Limits.pagesAtOnce)
            rest = rest.dropFirst(some.count)
            await withTaskGroup(of: (String, MetricReading?).self) { group in
                for task in some {
                    group.addTask { [engine = worker.engine] in
                        guard let metric = task.metric,
                            let page = try? await engine.page(
                                of: task.containerID, port: metric.port, path: metric.path)
                        else { return (task.id, nil) }
                        return (task.id, MetricReading(metric.name, on: page))
                    }
                }
                for await case (let id, let reading?) in group { readings[id] = reading }
            }
        }
        return readings
    }
}

/// A running task, as it is measured.
struct MeasuredTask: Sendable {
    let id: String
    let containerID: String
    let serviceID: String
    /// Whether it shares the network of a main task.
    let isMember: Bool
    let metric: ScaleMetric?
}

extension Worker {
    /// Tasks that run a container.
    var measuredTasks: [MeasuredTask] {
        machines.values.filter { $0.status.state == .running && $0.task.spec.attachment == nil }.map { machine in
            let text = machine.task.labels?[Label.scaleMetric.name]
            return MeasuredTask(
                id: machine.task.id, containerID: Self.containerID(machine.task.id),
                serviceID: machine.task.serviceID, isMember: machine.task.mainTask != nil,
                // One that cannot be read was refused by the managers.
                metric: text.flatMap { try? ScaleMetric($0) })
        }
    }
}
