import Model

/// The nodes' loads during one call of the scheduler, by index, changed by each placement.
struct PlacementRound {
    private let nodes: [NodeLoad]
    /// Where each node is; only if a task is bound to one, because there may be ten thousand.
    private let indices: [String: Int]
    private let ties: [UInt64]
    private var columns: NodeColumns
    private var reserved: [Reservation]
    private var taskCounts: [Int]
    /// Ports of tasks that were placed in this round, by node.
    private var takenPorts: [Int: Set<HostPort>] = [:]
    /// How many tasks of a service are on which nodes, for the services that this round asks for.
    private var countsByService: [String: [Int: Int]] = [:]

    /// - Parameter tasks: all that the round is asked about.
    init(nodes: [NodeLoad], for tasks: [PendingTask], seed: UInt64) {
        self.nodes = nodes
        columns = NodeColumns(nodes: nodes, seed: seed)
        let places = tasks.contains { $0.nodeID != nil } ? nodes.indices.map { (nodes[$0].traits.id, $0) } : []
        indices = Dictionary(places) { first, _ in first }
        ties = nodes.map { mixed(seed, $0.traits.id) }
        reserved = nodes.map(\.reserved)
        taskCounts = nodes.map(\.taskCount)
        var services = Set(tasks.map(\.serviceID))
        for task in tasks { services.formUnion(task.companions.ids) }
        for index in nodes.indices {
            let counts = nodes[index].tasksByService
            if services.count < counts.count {
                for id in services {
                    if let count = counts[id] { countsByService[id, default: [:]][index] = count }
                }
            } else {
                for (id, count) in counts where services.contains(id) {
                    countsByService[id, default: [:]][index] = count
                }
            }
        }
    }

    /// Places as many of the group as fit.
    mutating func place(_ group: PendingGroup) -> GroupPlacement {
        let task = group.task
        let fixed: [Obstacle?]
        do {
            fixed = try columns.obstacles(to: task)
        } catch {
            return GroupPlacement(nodeIDs: [], explanation: "no suitable node (\(error))")
        }
        var serviceCounts = serviceCounts(of: task.serviceID)
        var tree = tree(for: task, fixed, serviceCounts)
        var nodeIDs: [String] = []
        while nodeIDs.count < group.count, let index = tree.next() {
            serviceCounts[index] += 1
            countsByService[task.serviceID, default: [:]][index] = serviceCounts[index]
            taskCounts[index] += 1
            reserved[index] = reserved[index] + task.reservation
            if !task.hostPorts.isEmpty { takenPorts[index, default: []].formUnion(task.hostPorts) }
            tree.countTask(nodeTakesMore: loadObstacle(to: task, serviceCounts[index], on: index) == nil)
            nodeIDs.append(nodes[index].traits.id)
        }
        return GroupPlacement(
            nodeIDs: nodeIDs, explanation: nodeIDs.count < group.count ? explanation(for: task) : nil)
    }

    /// The nodes that take the task now, in the order of preference.
    private mutating func tree(for task: PendingTask, _ fixed: [Obstacle?], _ serviceCounts: [Int]) -> SpreadTree {
        var ranks: [NodeRank] = []
        for index in candidates(for: task)
        where fixed[index] == nil && loadObstacle(to: task, serviceCounts[index], on: index) == nil {
            ranks.append(
                NodeRank(
                    hasRejected: hasRejected(task, index), unmetWishes: unmetWishes(of: task, on: index),
                    serviceTasks: serviceCounts[index], tasks: taskCounts[index], tie: ties[index], index: index))
        }
        return SpreadTree(candidates: ranks, serviceCounts: serviceCounts, labels: labels(of: task.placement))
    }

    /// The values of the labels that the preferences name; preferences that name none are passed over.
    private mutating func labels(of placement: Placement?) -> [NodeColumns.Values] {
        var labels: [NodeColumns.Values] = []
        for preference in (placement?.preferences ?? []).prefix(SpreadTree.maximumDepth) {
            if let subject = preference.spread.flatMap({ Constraint.Subject($0.descriptor) }) {
                labels.append(columns.values(of: subject))
            }
        }
        return labels
    }

    /// The nodes that are looked at: all, or the one that the task is bound to.
    private func candidates(for task: PendingTask) -> Range<Int> {
        guard let nodeID = task.nodeID else { return nodes.indices }
        guard let index = indices[nodeID] else { return 0..<0 }
        return index..<(index + 1)
    }

    private func serviceCounts(of serviceID: String) -> [Int] {
        var counts = [Int](repeating: 0, count: nodes.count)
        for (index, count) in countsByService[serviceID] ?? [:] {
            counts[index] = count
        }
        return counts
    }

    private func runs(_ member: Companions.Member, on index: Int) -> Bool {
        member.id.map { countsByService[$0]?[index] ?? 0 > 0 } ?? false
    }

    private func hasRejected(_ task: PendingTask, _ index: Int) -> Bool {
        task.image.map(nodes[index].rejectedImages.contains) ?? false
    }

    private func unmetWishes(of task: PendingTask, on index: Int) -> Int {
        task.companions.preferablyWith.count { !runs($0, on: index) }
            + task.companions.preferablyApart.count { runs($0, on: index) }
    }

    /// The first reason that comes from what is on the node already.
    private func loadObstacle(to task: PendingTask, _ serviceCount: Int, on index: Int) -> Obstacle? {
        if task.companions.with.contains(where: { !runs($0, on: index) }) { return .without }
        if task.companions.apart.contains(where: { runs($0, on: index) }) { return .beside }
        if let lacking = task.reservation.obstacle(in: nodes[index].capacity, besides: reserved[index]) {
            return lacking
        }
        if task.hostPorts.contains(where: { isTaken($0, on: index) }) { return .hostPort }
        if let limit = task.placement?.maxReplicas, limit > 0, UInt64(serviceCount) >= limit { return .replicasPerNode }
        return nil
    }

    private func isTaken(_ port: HostPort, on index: Int) -> Bool {
        nodes[index].hostPorts[port] != nil || takenPorts[index]?.contains(port) == true
    }
}

// MARK: Explanations

extension PlacementRound {
    /// Why nodes do not take the task, counted by the first reason of each.
    private func explanation(for task: PendingTask) -> String {
        guard let constraints = try? ConstraintSet(task.placement?.constraints) else { return "no suitable node" }
        var summary = Summary()
        for index in candidates(for: task) {
            if let first = objections(to: task, constraints, on: index).first { summary.add(first) }
        }
        return summary.text
    }

    /// Every rule that keeps the task from the node, in the order of `Obstacle`.
    private func objections(to task: PendingTask, _ constraints: ConstraintSet, on index: Int) -> [Objection] {
        var objections = NodeColumns.Demand(task).objections(to: nodes[index].traits, constraints)
        for member in task.companions.with where !runs(member, on: index) { objections.append(.without(member.name)) }
        for member in task.companions.apart where runs(member, on: index) { objections.append(.beside(member.name)) }
        objections += task.reservation.objections(in: nodes[index].capacity, besides: reserved[index])
        for port in task.hostPorts where isTaken(port, on: index) { objections.append(.hostPort(port)) }
        if let limit = task.placement?.maxReplicas, limit > 0,
            UInt64(countsByService[task.serviceID]?[index] ?? 0) >= limit
        {
            objections.append(.replicasPerNode(limit))
        }
        return objections
    }

    /// The verdict on every node for the task, in the order of the nodes.
    mutating func verdicts(on task: PendingTask) throws(ConstraintError) -> [NodeVerdict] {
        let constraints = try ConstraintSet(task.placement?.constraints)
        let fixed = try columns.obstacles(to: task)
        let counts = serviceCounts(of: task.serviceID)
        var verdicts = nodes.indices.map { index in
            NodeVerdict(
                nodeID: nodes[index].traits.id, objections: objections(to: task, constraints, on: index), rank: nil,
                serviceTasks: counts[index], tasks: taskCounts[index], hasRejected: hasRejected(task, index),
                unmetWishes: unmetWishes(of: task, on: index))
        }
        for (position, index) in tree(for: task, fixed, counts).ordered.enumerated() {
            verdicts[index].rank = position + 1
        }
        return verdicts
    }

    /// The nodes that would take the task if less was reserved there; none if another takes it now.
    mutating func nodesShortOfRoom(for task: PendingTask) -> [Int] {
        guard let fixed = try? columns.obstacles(to: task) else { return [] }
        let counts = serviceCounts(of: task.serviceID)
        let limit = task.placement?.maxReplicas ?? 0
        var nodes: [Int] = []
        for index in candidates(for: task) where fixed[index] == nil {
            switch loadObstacle(to: task, counts[index], on: index) {
            case nil: return []
            case .processors, .memory, .otherResource, .hostPort:
                if limit == 0 || UInt64(counts[index]) < limit { nodes.append(index) }
            case .unavailable, .platform, .version, .encryption, .ipv6, .btrfs, .isolation, .constraints, .without,
                .beside,
                .replicasPerNode:
                break
            }
        }
        return nodes
    }
}
