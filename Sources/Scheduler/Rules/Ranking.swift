import Model

/// A soft rule of placement: it orders the nodes that pass all filters, and never leaves a task waiting.
struct Ranking: Sendable {
    /// Lower is better.
    let score: @Sendable (PendingTask, NodeLoad) -> Int
    /// The text for `explain`, given the score; nil if there is nothing to say.
    let note: @Sendable (Int, PendingTask, NodeLoad) -> String?

    // All soft rules, the most important first. The service's placement preferences come after the drawbacks, and the spread over sites
    // comes before the balance (`SpreadTree`).
    static let drawbacks: [Ranking] = [rejectedImage, failures, conditions, origin, memoryOverload, cpuOverload]
    static let spread: [Ranking] = [company, replicas]
    static let balance: [Ranking] = [memory, cpu, tasks]

    private enum Limits {
        /// Percentages of a node. Learned needs above the first one overload it, and each further one is worse.
        static let overloads: [Int64] = [85, 100, 150]
        /// Nodes that differ by less than these percentages are equally full, and the number of tasks decides.
        static let memoryStep: Int64 = 5
        static let cpuStep: Int64 = 10
        /// The least memory that a task with data is expected to need. It cannot move when it grows, so it gets a node with much room.
        static let memoryWithData: Int64 = 2 << 30
    }

    private static let conditions = Ranking(
        score: { _, node in node.traits.conditions.isEmpty ? 0 : 1 },
        note: { score, _, node in score == 0 ? nil : node.traits.conditions.joined(separator: "; ") })

    /// The node of the latest failure comes last, so that a task tries all nodes in turn.
    private static let failures = Ranking(
        score: { task, node in task.failures.nodeIDs.lastIndex(of: node.traits.id).map { $0 + 1 } ?? 0 },
        note: { score, _, _ in score == 0 ? nil : "the task keeps failing, and has failed there" })

    /// A task that runs on an overloaded node is better than one that tries all other nodes in vain.
    private static let origin = Ranking(
        score: { task, node in task.failures.originID.map { $0 == node.traits.id ? 0 : 1 } ?? 0 },
        note: { score, _, _ in score == 0 ? nil : "the task has failed after a move, and returns to its previous node" }
    )

    private static let rejectedImage = Ranking(
        score: { task, node in !node.rejectedImages.isEmpty && node.rejectedImages.contains(task.image ?? "") ? 1 : 0 },
        note: { score, _, _ in score == 0 ? nil : "a task with this image could not start there" })

    /// Only learned needs count, because a guess must not put two replicas on one node.
    private static let memoryOverload = Ranking(
        score: { task, node in overload(node.percentages(of: node.need.learned + task.need.learned).memory) },
        note: { score, _, _ in score == 0 ? nil : "its memory would be overloaded" })

    private static let cpuOverload = Ranking(
        score: { task, node in overload(node.percentages(of: node.need.learned + task.need.learned).cpu) },
        note: { score, _, _ in score == 0 ? nil : "its CPUs would be overloaded" })

    private static let company = Ranking(
        score: { task, node in
            task.companions.preferablyWith.count { !node.runs($0) }
                + task.companions.preferablyApart.count(where: node.runs)
        },
        note: { score, _, _ in score == 0 ? nil : "does not run the services that it prefers to be placed with" })

    private static let replicas = Ranking(
        score: { task, node in node.stayingTasks(of: task.serviceID) },
        note: { count, _, _ in "\(count) \(count == 1 ? "task" : "tasks") of the service" })

    private static let memory = Ranking(
        score: { task, node in Int(node.percentages(of: node.need.expected + size(task)).memory / Limits.memoryStep) },
        note: { _, task, node in
            let (present, own) = (node.need.expected.memoryBytes, size(task).memoryBytes)
            return
                "memory \(Amount.memory(present)) + \(Amount.memory(own)) of \(Amount.memory(node.available.memoryBytes))"
                + (own > task.need.expected.memoryBytes ? " (a task with data gets capacity to grow)" : "")
        })

    private static let cpu = Ranking(
        score: { task, node in Int(node.percentages(of: node.need.expected + task.need.expected).cpu / Limits.cpuStep)
        },
        note: { _, task, node in
            let (present, own) = (node.need.expected.milliCPUs, task.need.expected.milliCPUs)
            guard present + own > 0 else { return nil }
            return
                "CPUs \(Amount.cpus(milli: present)) + \(Amount.cpus(milli: own)) of \(Amount.cpus(milli: node.available.milliCPUs))"
        })

    private static let tasks = Ranking(
        score: { _, node in node.taskCount },
        note: { count, _, _ in "\(count) \(count == 1 ? "task" : "tasks") in all" })

    private static func overload(_ percentage: Int64) -> Int { Limits.overloads.count { percentage > $0 } }

    private static func size(_ task: PendingTask) -> ComputeSize {
        task.need.expected.atLeast(ComputeSize(memoryBytes: task.keepsData ? Limits.memoryWithData : 0, milliCPUs: 0))
    }
}

extension [Ranking] {
    /// The scores of the rules as one number, with the first rule in its highest bits.
    func score(_ task: PendingTask, on node: NodeLoad) -> UInt64 {
        let bits = UInt64.bitWidth / count
        var packed: UInt64 = 0
        for rule in self {
            packed = packed << bits | Swift.min(UInt64(clamping: rule.score(task, node)), 1 << bits - 1)
        }
        return packed
    }

    func notes(_ task: PendingTask, on node: NodeLoad) -> [String] {
        compactMap { $0.note($0.score(task, node), task, node) }
    }
}
