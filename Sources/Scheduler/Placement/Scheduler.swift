/// Chooses nodes for tasks. Pure: the same input gives the same placements.
public enum Scheduler {
    /// Places all tasks that fit, counting each placement before the next choice. The answer has one entry for each task, in the
    /// order of `tasks`.
    ///
    /// A node must pass every rule of `Filter.all`. The rules of `Ranking` choose among those that do, and `seed` between equals.
    ///
    /// Tasks that ask the same are placed as one group, where the first of them stands: a group costs one look at every node,
    /// and each of its tasks the logarithm of their number.
    public static func place(_ tasks: [PendingTask], on nodes: [NodeLoad], seed: UInt64 = 0) -> [TaskPlacement] {
        let groups = groups(of: tasks)
        let placed = place(groups.map { PendingGroup(tasks[$0[0]], count: $0.count) }, on: nodes, seed: seed)
        var placements = [TaskPlacement?](repeating: nil, count: tasks.count)
        for (group, placement) in zip(groups, placed) {
            for (position, index) in group.enumerated() {
                placements[index] = TaskPlacement(
                    taskID: tasks[index].id,
                    outcome: position < placement.nodeIDs.count
                        ? .placed(nodeID: placement.nodeIDs[position])
                        : .unplaceable(explanation: placement.explanation ?? ""))
            }
        }
        return placements.compactMap { $0 }
    }

    /// The same for tasks that are grouped already, in the order of the groups.
    public static func place(
        _ groups: [PendingGroup], on nodes: [NodeLoad], seed: UInt64 = 0
    ) -> [GroupPlacement] {
        var round = PlacementRound(nodes: nodes, for: groups.map(\.task), seed: seed)
        return groups.map { round.place($0) }
    }

    /// The verdict on every node for the task, in the order of the nodes: each rule against it, or its rank.
    public static func examine(
        _ task: PendingTask, on nodes: [NodeLoad], seed: UInt64 = 0
    ) throws(ConstraintError) -> [NodeVerdict] {
        var round = PlacementRound(nodes: nodes, for: [task], seed: seed)
        return try round.verdicts(on: task)
    }

    /// Why the task cannot be on the node now; nil if it can. For tasks that are not on the node yet.
    public static func objection(to task: PendingTask, on node: NodeLoad) -> String? {
        do {
            let objections = try Request(task).objections(to: node)
            return objections.isEmpty ? nil : objections.joined(separator: ", ")
        } catch { return "\(error)" }
    }

    /// Indices of tasks that ask the same and may go anywhere, together; tasks bound to a node each alone. In the order of the
    /// first of each group.
    private static func groups(of tasks: [PendingTask]) -> [[Int]] {
        var groups: [[Int]] = []
        var groupsByService: [String: [Int]] = [:]
        for (index, task) in tasks.enumerated() {
            if task.nodeID == nil {
                let known = groupsByService[task.serviceID, default: []]
                if let group = known.first(where: { tasks[groups[$0][0]].asksTheSame(as: task) }) {
                    groups[group].append(index)
                    continue
                }
                groupsByService[task.serviceID, default: []].append(groups.count)
            }
            groups.append([index])
        }
        return groups
    }
}
