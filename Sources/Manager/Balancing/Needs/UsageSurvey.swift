package import Model
package import Store

/// The latest usage reports of the nodes.
package protocol UsageSource {
    /// Nil if its node has not reported it.
    func of(_ task: ClusterTask) -> TaskUsage?
    func of(node nodeID: String) -> NodeUsage?
}

/// What nodes and services use at one moment.
package struct UsageSurvey {
    /// The current use of a node.
    package struct NodeUse {
        package let size: ComputeSize
        package var tasks: ComputeSize
        /// The part of its size that goes to other containers and to programs of the host.
        package let others: ComputeSize

        package var total: ComputeSize { tasks + others }
    }

    /// The use of each node that has reported, by ID.
    package private(set) var nodes: [String: NodeUse] = [:]
    /// The most that a task of each service uses, by ID.
    private(set) var services: [String: ComputeSize] = [:]
    /// The running tasks of which the kernel has killed a process for memory.
    private(set) var tasksWithKills: [ClusterTask] = []
    private var source: (any UsageSource)?

    /// A survey without reports.
    package init() {}

    package init(_ snapshot: Snapshot, _ source: any UsageSource) {
        self.source = source
        for node in snapshot.all(Node.self) {
            guard let host = source.of(node: node.id) else { continue }
            var tasks = ComputeSize.zero
            snapshot.taskSet(onNode: node.id).each { task in
                guard !task.status.state.isTerminal, let size = source.of(task)?.size else { return }
                tasks = tasks + size
                if task.status.memoryKills != nil { tasksWithKills.append(task) }
                services[task.serviceID] = size.atLeast(services[task.serviceID] ?? .zero)
            }
            let size = node.description.size
            // The host's programs use the memory that is kept for the system first.
            let kept = ComputeSize(node.description.resources) - size
            let onHost = ComputeSize(memoryBytes: host.memory, milliCPUs: Int64(host.milliCPUs)) - kept
            let inContainers = ComputeSize(memoryBytes: host.containerMemory ?? 0, milliCPUs: 0)
            nodes[node.id] = NodeUse(size: size, tasks: tasks, others: onHost.atLeast(inContainers) - tasks)
        }
    }

    /// Zero if it has not been reported.
    package func use(of task: ClusterTask) -> ComputeSize { source?.of(task)?.size ?? .zero }
}
