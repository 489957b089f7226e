public import Model

/// Tasks that have to stop so that another one gets their node.
public struct Displacement: Sendable, Equatable {
    public let nodeID: String
    public let taskIDs: [String]

    /// A task on a node that may have to give way.
    public struct Tenant: Sendable {
        public let id: String
        public let priority: Int
        let reservation: Reservation
        let hostPorts: [HostPort]

        public init(_ task: ClusterTask, priority: Int) {
            id = task.id
            self.priority = priority
            reservation = Reservation(task.spec.resources?.reservations)
            hostPorts = HostPort.all(in: task.ports)
        }
    }
}

extension Scheduler {
    /// The fewest tasks that have to stop so that `task` gets a node, and of such choices the one of the lowest priorities. Nil if
    /// the task fits somewhere already, or where `most` tasks are not enough.
    ///
    /// - Parameters:
    ///   - tenants: the tasks on a node that may be displaced.
    public static func displacement(
        for task: PendingTask, on nodes: [NodeLoad], most: Int, tenants: (String) -> [Displacement.Tenant]
    ) -> Displacement? {
        var round = PlacementRound(nodes: nodes, for: [task], seed: 0)
        var best: (cost: [Int], choice: Displacement)?
        for index in round.nodesShortOfRoom(for: task) {
            let node = nodes[index]
            guard let chosen = choice(for: task, on: node, among: tenants(node.traits.id)), chosen.count <= most else {
                continue
            }
            let cost = [chosen.count] + chosen.map(\.priority).sorted(by: >)
            if let best, !cost.lexicographicallyPrecedes(best.cost) { continue }
            best = (cost, Displacement(nodeID: node.traits.id, taskIDs: chosen.map(\.id).sorted()))
        }
        return best?.choice
    }

    /// The tasks that have to leave the node: those with the ports, then those that give most of what is missing; nil
    /// if all together are not enough.
    private static func choice(
        for task: PendingTask, on node: NodeLoad, among tenants: [Displacement.Tenant]
    ) -> [Displacement.Tenant]? {
        let ports = Set(task.hostPorts.filter { node.hostPorts[$0] != nil })
        var chosen = tenants.filter { tenant in tenant.hostPorts.contains(where: ports.contains) }
        guard ports.isSubset(of: chosen.flatMap(\.hostPorts)) else { return nil }
        var rest = tenants.filter { tenant in !chosen.contains { $0.id == tenant.id } }
        while let missing = missing(task, node, without: chosen) {
            let next = rest.indices.max { left, right in
                let (one, other) = (rest[left], rest[right])
                let shares = (one.reservation.share(of: missing), other.reservation.share(of: missing))
                return shares.0 != shares.1
                    ? shares.0 < shares.1 : (other.priority, other.id) < (one.priority, one.id)
            }
            guard let next, rest[next].reservation.share(of: missing) > 0 else { return nil }
            chosen.append(rest.remove(at: next))
        }
        // One that was chosen early may not be needed after all.
        for tenant in chosen.sorted(by: { $0.priority > $1.priority }) {
            let others = chosen.filter { $0.id != tenant.id }
            if ports.isSubset(of: others.flatMap(\.hostPorts)), missing(task, node, without: others) == nil {
                chosen = others
            }
        }
        return chosen
    }

    /// The resource that the task still lacks on the node once these have left it; nil for none.
    private static func missing(
        _ task: PendingTask, _ node: NodeLoad, without left: [Displacement.Tenant]
    ) -> Reservation? {
        let held = left.reduce(node.reserved) { $0 - $1.reservation }
        var capacity = node.capacity
        capacity.memoryBytes = node.reservableMemory(for: task)
        let missing = task.reservation - (capacity - held)
        return missing.isEmpty ? nil : missing
    }
}
