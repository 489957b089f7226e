internal import Model

/// The reports about a node's usage that the leader gets: everything once, then noticeable changes. Pure.
struct UsageReports {
    enum Limits {
        /// The largest change that is not reported, as a part of the last reported value.
        static let share = 0.05
        /// The same for the memory of the node, which alerts compare with a limit near its size.
        static let nodeMemoryShare = 0.01
        static let milliCPUs = 10
        static let memory: Int64 = 4 << 20
    }

    private var told: [String: TaskUsage]?
    private var toldOfNode: NodeUsage?

    /// Nil if there is no news.
    mutating func next(_ tasks: [String: TaskUsage], node: NodeUsage?) -> UsageReport? {
        let former = told
        let news = tasks.filter { id, usage in former?[id].map { Self.differs(usage, from: $0) } ?? true }
        let removed = (former ?? [:]).keys.filter { tasks[$0] == nil }.sorted()
        let nodeNews = node.flatMap { node in
            toldOfNode.map {
                Self.differs(node.milliCPUs, from: $0.milliCPUs) || node.diskPercent != $0.diskPercent
                    || Self.differs(node.memory, from: $0.memory, by: Limits.nodeMemoryShare)
                    || Self.differs(
                        node.containerMemory ?? 0, from: $0.containerMemory ?? 0, by: Limits.nodeMemoryShare)
            } ?? true ? node : nil
        }
        if former != nil, news.isEmpty, removed.isEmpty, nodeNews == nil { return nil }
        // What is no news is compared with what was told, or a slow change would never be told.
        told = (former ?? [:]).filter { tasks[$0.key] != nil }.merging(news) { $1 }
        toldOfNode = nodeNews ?? toldOfNode
        return UsageReport(
            isWhole: former == nil, node: nodeNews, tasks: news.sorted { $0.key < $1.key }.map { ($0.key, $0.value) },
            removed: removed)
    }

    private static func differs(_ usage: TaskUsage, from told: TaskUsage) -> Bool {
        if differs(usage.milliCPUs, from: told.milliCPUs) || differs(usage.memory, from: told.memory) { return true }
        if differs(usage.size.memoryBytes, from: told.size.memoryBytes) { return true }
        guard let metric = usage.metric, let former = told.metric else { return usage.metric != told.metric }
        return abs(metric - former) > abs(former) * Limits.share
    }

    private static func differs(_ milliCPUs: Int, from told: Int) -> Bool {
        Double(abs(milliCPUs - told)) > max(Double(Limits.milliCPUs), Double(told) * Limits.share)
    }

    private static func differs(_ memory: Int64, from told: Int64, by share: Double = Limits.share) -> Bool {
        Double(abs(memory - told)) > max(Double(Limits.memory), Double(told) * share)
    }
}
