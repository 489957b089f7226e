import Model

/// The nodes' loads during one call of the scheduler, changed by each placement.
struct PlacementRound {
    private var nodes: [NodeLoad]
    /// Where each node is; only if a task is bound to one, because there may be ten thousand.
    private let indices: [String: Int]
    private let seed: UInt64
    private var columns: NodeColumns

    /// - Parameter tasks: all that the round is asked about.
    init(nodes: [NodeLoad], for tasks: [PendingTask], seed: UInt64) {
        self.nodes = nodes
        self.seed = seed
        columns = NodeColumns(seed: seed)
        let places = tasks.contains { $0.nodeID != nil } ? nodes.indices.map { (nodes[$0].traits.id, $0) } : []
        indices = Dictionary(places) { first, _ in first }
    }

    /// Places as many of the group as fit.
    mutating func place(_ group: PendingGroup) -> GroupPlacement {
        let request: Request
        do { request = try Request(group.task) } catch {
            return GroupPlacement(nodeIDs: [], explanation: "no suitable node (\(error))")
        }
        let filters = request.filters(on: .services, .capacity)
        var nodeIDs: [String] = []
        // The nodes with the least drawbacks take tasks until they have more drawbacks, or are full. Then the next best ones do.
        while nodeIDs.count < group.count {
            let ranks = ranks(for: request)
            guard let least = ranks.lazy.map(\.drawbacks).min() else {
                return GroupPlacement(nodeIDs: nodeIDs, explanation: summary(for: request))
            }
            var tree = tree(of: ranks.filter { $0.drawbacks == least }, for: request.task)
            while nodeIDs.count < group.count, let chosen = tree.next() {
                nodes[chosen.index].add(request.task)
                let node = nodes[chosen.index]
                nodeIDs.append(node.traits.id)
                let rank = NodeRank(request.task, on: node, tie: chosen.tie, index: chosen.index)
                tree.countTask()
                tree.replaceNode(by: rank.drawbacks == least && request.passes(filters, on: node) ? rank : nil)
            }
        }
        return GroupPlacement(nodeIDs: nodeIDs, explanation: nil)
    }

    /// The nodes that pass all filters now.
    private mutating func ranks(for request: Request) -> [NodeRank] {
        let filters = request.filters(on: .services, .capacity)
        var ranks: [NodeRank] = []
        for index in suitable(for: request) {
            let node = nodes[index]
            guard request.passes(filters, on: node) else { continue }
            ranks.append(NodeRank(request.task, on: node, tie: mixed(seed, node.traits.id), index: index))
        }
        return ranks
    }

    /// The candidates whose traits pass the filters.
    private mutating func suitable(for request: Request) -> [Int] {
        guard request.task.nodeID != nil else { return columns.suitable(for: request, among: nodes) }
        return candidates(for: request.task).filter { request.passes(request.filters(on: .traits), on: nodes[$0]) }
    }

    /// All nodes, or the one that the task is bound to.
    private func candidates(for task: PendingTask) -> Range<Int> {
        guard let nodeID = task.nodeID else { return nodes.indices }
        guard let index = indices[nodeID] else { return 0..<0 }
        return index..<(index + 1)
    }

    private mutating func tree(of ranks: [NodeRank], for task: PendingTask) -> SpreadTree {
        guard ranks.count > 1 else { return SpreadTree(candidates: ranks) }
        var labels: [NodeColumns.Values] = []
        for preference in (task.placement?.preferences ?? []).prefix(SpreadTree.maximumDepth) {
            if let subject = preference.spread.flatMap({ Constraint.Subject($0.descriptor) }) {
                labels.append(columns.values(of: subject, on: nodes))
            }
        }
        let sites = columns.sites(of: nodes)
        guard !labels.isEmpty || sites != nil else { return SpreadTree(candidates: ranks) }
        return SpreadTree(
            candidates: ranks, serviceCounts: nodes.map { $0.stayingTasks(of: task.serviceID) }, labels: labels,
            sites: sites)
    }
}

// MARK: Explanations

extension PlacementRound {
    private func summary(for request: Request) -> String {
        var summary = Summary()
        for index in candidates(for: request.task) { summary.add(nodes[index], request) }
        return summary.text
    }

    /// The verdict on every node for the task, in the order of the nodes.
    mutating func verdicts(on task: PendingTask) throws(ConstraintError) -> [NodeVerdict] {
        let request = try Request(task)
        var verdicts = nodes.map { node in
            NodeVerdict(
                nodeID: node.traits.id, objections: request.objections(to: node), rank: nil,
                merits: (Ranking.drawbacks + Ranking.spread + Ranking.balance).notes(task, on: node))
        }
        var position = 0
        for (_, ranks) in Dictionary(grouping: ranks(for: request), by: \.drawbacks).sorted(by: { $0.key < $1.key }) {
            var tree = tree(of: ranks, for: task)
            while let next = tree.next() {
                position += 1
                verdicts[next.index].rank = position
                tree.replaceNode(by: nil)
            }
        }
        return verdicts
    }

    /// The nodes that would take the task if less was reserved there; none if another takes it now.
    mutating func nodesShortOfRoom(for task: PendingTask) -> [Int] {
        guard let request = try? Request(task), ranks(for: request).isEmpty else { return [] }
        let filters = request.filters(on: .services)
        return suitable(for: request).filter { request.passes(filters, on: nodes[$0]) }
    }
}
