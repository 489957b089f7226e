/// Present usage of a task.
public struct TaskUsage: Codable, Sendable, Equatable {
    /// Thousandths of a CPU, averaged over the last interval.
    public var milliCPUs: Int
    /// Bytes, without files that were not read lately.
    public var memory: Int64
    /// The part of `memory` that is file cache, which the kernel takes back when memory is short.
    public var cache: Int64
    /// The metric that its service is scaled by; nil if there is none, or where it could not be read.
    public var metric: Double?
    /// Its share of the requests a second that the routes of its service get. The leader fills it in.
    public var requests: Double?

    public init(milliCPUs: Int, memory: Int64, cache: Int64 = 0, metric: Double? = nil) {
        self.milliCPUs = milliCPUs
        self.memory = memory
        self.cache = cache
        self.metric = metric
    }

    /// The CPU that it uses, and the memory that it cannot give back.
    public var size: ComputeSize {
        ComputeSize(memoryBytes: memory, milliCPUs: Int64(milliCPUs)) - ComputeSize(memoryBytes: cache, milliCPUs: 0)
    }
}

/// Present usage of a whole node.
public struct NodeUsage: Codable, Sendable, Equatable {
    /// Thousandths of a CPU.
    public var milliCPUs: Int
    /// Bytes that are not available to new programs.
    public var memory: Int64
    /// The used percentage of the disk of the data directory.
    public var diskPercent: Int?
    /// The memory of all containers, also of those that are not tasks, without file cache.
    public var containerMemory: Int64?

    public init(milliCPUs: Int, memory: Int64, diskPercent: Int? = nil) {
        self.milliCPUs = milliCPUs
        self.memory = memory
        self.diskPercent = diskPercent
    }

    private enum CodingKeys: String, CodingKey {
        case milliCPUs = "c"
        case memory = "m"
        case diskPercent = "d"
        case containerMemory = "k"
    }
}

/// An agent's report about the usage of its node: first everything, then noticeable changes.
///
/// The figures of tasks are lists side by side: the leader of a large cluster reads thousands of them every second.
public struct UsageReport: Codable, Sendable, Equatable {
    /// Whether the node has no figures of other tasks: what was said before does not count any more.
    public var isWhole: Bool
    public var node: NodeUsage?
    private var tasks: [String]
    private var milliCPUs: [Int]
    private var memory: [Int64]
    /// Nil if no task has any.
    private var cache: [Int64]?
    /// By task.
    private var metrics: [String: Double]?
    /// Tasks that have no figures any more.
    public var removed: [String]?

    public init(
        isWhole: Bool, node: NodeUsage? = nil, tasks: KeyValuePairs<String, TaskUsage> = [:], removed: [String] = []
    ) {
        self.init(isWhole: isWhole, node: node, tasks: tasks.map { ($0.key, $0.value) }, removed: removed)
    }

    public init(isWhole: Bool, node: NodeUsage? = nil, tasks: [(id: String, usage: TaskUsage)], removed: [String] = [])
    {
        self.isWhole = isWhole
        self.node = node
        self.tasks = tasks.map(\.id)
        milliCPUs = tasks.map(\.usage.milliCPUs)
        memory = tasks.map(\.usage.memory)
        cache = tasks.contains { $0.usage.cache != 0 } ? tasks.map(\.usage.cache) : nil
        let metrics = tasks.compactMap { task in task.usage.metric.map { (task.id, $0) } }
        self.metrics = metrics.isEmpty ? nil : Dictionary(metrics) { first, _ in first }
        self.removed = removed.isEmpty ? nil : removed
    }

    /// The new figures of each task in the report.
    public var figures: [(id: String, usage: TaskUsage)] {
        (0..<min(tasks.count, milliCPUs.count, memory.count)).map { index in
            let usage = TaskUsage(
                milliCPUs: milliCPUs[index], memory: memory[index], cache: cache?.dropFirst(index).first ?? 0,
                metric: metrics?[tasks[index]])
            return (tasks[index], usage)
        }
    }

    private enum CodingKeys: String, CodingKey {
        case isWhole = "whole"
        case node
        case tasks = "t"
        case milliCPUs = "c"
        case memory = "m"
        case cache = "f"
        case metrics = "x"
        case removed = "gone"
    }
}
