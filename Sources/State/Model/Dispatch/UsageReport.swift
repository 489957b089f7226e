/// Present usage of a task.
public struct TaskUsage: Codable, Sendable, Equatable {
    /// Thousandths of a CPU, averaged over the last interval.
    public var milliCPUs: Int
    /// Bytes, without files that were not read lately.
    public var memory: Int64
    /// The metric that its service is scaled by; nil if there is none, or where it could not be read.
    public var metric: Double?
    /// Its share of the requests a second that the routes of its service get. The leader fills it in.
    public var requests: Double?

    public init(milliCPUs: Int, memory: Int64, metric: Double? = nil) {
        self.milliCPUs = milliCPUs
        self.memory = memory
        self.metric = metric
    }
}

/// Present usage of a whole node.
public struct NodeUsage: Codable, Sendable, Equatable {
    /// Thousandths of a CPU.
    public var milliCPUs: Int
    /// Bytes that are not available to new programs.
    public var memory: Int64
    /// The used percentage of the disk of the data directory; nil from earlier versions.
    public var diskPercent: Int?

    public init(milliCPUs: Int, memory: Int64, diskPercent: Int? = nil) {
        self.milliCPUs = milliCPUs
        self.memory = memory
        self.diskPercent = diskPercent
    }

    private enum CodingKeys: String, CodingKey {
        case milliCPUs = "c"
        case memory = "m"
        case diskPercent = "d"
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
        let metrics = tasks.compactMap { task in task.usage.metric.map { (task.id, $0) } }
        self.metrics = metrics.isEmpty ? nil : Dictionary(metrics) { first, _ in first }
        self.removed = removed.isEmpty ? nil : removed
    }

    /// The new figures of each task in the report.
    public var figures: [(id: String, usage: TaskUsage)] {
        zip(tasks, zip(milliCPUs, memory)).map { id, numbers in
            (id, TaskUsage(milliCPUs: numbers.0, memory: numbers.1, metric: metrics?[id]))
        }
    }

    private enum CodingKeys: String, CodingKey {
        case isWhole = "whole"
        case node
        case tasks = "t"
        case milliCPUs = "c"
        case memory = "m"
        case metrics = "x"
        case removed = "gone"
    }
}
