import Model
import Planning
import Scheduler
import Store

/// Moves off nodes that are overloaded or have a condition.
extension RebalancePlan {
    /// Takes a few tasks off the node: as few and as small as bring its use down, or the largest if it has a condition.
    mutating func relieve(_ strain: NodeStrain) {
        guard let index = indices[strain.nodeID] else { return }
        let reason = strain.text(snapshot, survey)
        for _ in 0..<Limits.forOne where moves.count < limit {
            let choice = candidates(on: index, strain.cause).lazy.compactMap { [self] task in
                place(task, from: index, avoidsIt: true, for: strain.cause).map { (task, $0) }
            }.first { _ in true }
            guard let (task, target) = choice else { return }
            move(task, from: index, to: target, reason)
        }
    }

    /// The tasks whose move would help, the best first.
    private func candidates(on index: Int, _ cause: NodeStrain.Cause) -> ArraySlice<ClusterTask> {
        let size = cause.amount(nodes[index].description.size)
        let excess = cause == .condition ? .max : cause.amount(uses[index]) - size / 100 * NodeStrain.Limits.relieved
        guard excess > 0 else { return [] }
        let least = cause == .condition ? 0 : min(excess, size / 100 * Limits.leastShare)
        let ranked = tasks[index].compactMap { task -> (key: (Int, Int, Int64, String), task: ClusterTask)? in
            let amount = cause.amount(survey.use(of: task))
            guard amount >= least, mayMove(task, for: cause) else { return nil }
            let gap = snapshot.get(Service.self, task.serviceID).map { restraint?.hasGap($0) == true } == true ? 1 : 0
            return (amount >= excess ? (0, gap, amount, task.id) : (1, gap, -amount, task.id), task)
        }
        return ranked.sorted { $0.key < $1.key }.map(\.task).prefix(Limits.candidatesForRelief)
    }

    /// Whether the task would leave the node well, so that nothing has to move off it again.
    ///
    /// - Parameter cause: nil for a move that spreads replicas or makes room.
    func hasRoom(for task: ClusterTask, needing need: Need, on index: Int, _ cause: NodeStrain.Cause?) -> Bool {
        let load = loads[index]
        let needed = load.percentages(of: load.need.learned + need.learned)
        guard load.traits.conditions.isEmpty, needed.memory < NodeStrain.Limits.overloaded,
            cause != nil || needed.cpu < NodeStrain.Limits.overloaded
        else { return false }
        let (size, use) = (nodes[index].description.size, uses[index] + survey.use(of: task))
        return [NodeStrain.Cause.memory, cause ?? .memory].allSatisfy {
            $0.amount(use) <= $0.amount(size) * NodeStrain.Limits.relieved / 100
        }
    }
}
