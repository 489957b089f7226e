package import Model
import Platform
import Scheduler
import Store

/// Takes tasks away from nodes that they may not be on any more: drained, down (replicated services only, unless they are to wait for
/// it), down for a day, removed from the cluster or gone from it, or no longer what the service's constraints ask for.
///
/// A task that is bound to its volumes has no other place, so it stays on a node that is drained or down. A CSI plugin stays on a
/// drained node until its volumes are detached.
package enum ConstraintEnforcer {
    /// What becomes of a service's tasks on a node.
    private enum Verdict {
        case stay, go
        /// Nobody will report their end.
        case lost
    }

    static func plan(_ service: Service, _ draft: inout Draft) {
        var verdicts: [String: Verdict] = [:]
        var misplaced: [(ClusterTask, Verdict)] = []
        let isAnywhere = !service.hasDemands
        draft.snapshot.taskSet(ofService: service.id).each { task in
            guard let nodeID = task.nodeID, !task.status.state.isTerminal else { return }
            // Most services ask for nothing, and most nodes are well.
            if isAnywhere, draft.snapshot.read(Node.self, nodeID, { $0.isWell }) == true { return }
            var verdict = verdicts[nodeID] ?? judge(nodeID, service, isBound: false, draft)
            verdicts[nodeID] = verdict
            if verdict != .stay, draft.snapshot.isBound(task) { verdict = judge(nodeID, service, isBound: true, draft) }
            if verdict != .stay { misplaced.append((task, verdict)) }
        }
        for (task, verdict) in misplaced {
            if verdict == .lost {
                if task.status.state < .assigned { draft.desire(.shutdown, of: task) } else { orphan(task, &draft) }
                continue
            }
            // A member's task goes when its main task does (`GroupOrchestrator`).
            guard task.desiredState <= .running, service.spec.group == nil,
                let node = task.nodeID.flatMap({ draft.snapshot.get(Node.self, $0) })
            else { continue }
            if !mayWaitForUpdate(task, in: service, on: node) { draft.desire(.shutdown, of: task) }
        }
        followMembers(of: service, &draft)
    }

    /// Replaces main tasks that were placed before a member came whose image does not run on their nodes. Those that run go one at a time.
    private static func followMembers(of service: Service, _ draft: inout Draft) {
        let snapshot = draft.snapshot
        let members = (draft.groups.beside(service.id) + draft.groups.before(service.id))
            .compactMap { snapshot.get(Service.self, $0) }.filter { $0.imageArchitectures != nil }
        guard !members.isEmpty, service.spec.replicas != nil else { return }
        let suits = { (node: Node) in
            members.allSatisfy { NodeTraits(node).supports($0.platforms(for: $0.spec.taskTemplate)) }
        }
        let wanted = draft.tasks(of: service.id) { $0.desiredState <= .running && !$0.status.state.isTerminal }
        let misplaced = wanted.filter {
            $0.status.state >= .assigned && !snapshot.isBound($0)
                && snapshot.read(Node.self, $0.nodeID ?? "", suits) == false
        }
        guard !misplaced.isEmpty,
            snapshot.contains(Node.self, where: { $0.isWell && $0.isActive && suits($0) && fits(service, on: $0) })
        else { return }
        let isSteady = wanted.allSatisfy { $0.status.state == .running }
        for task in isSteady ? Array(misplaced.prefix(1)) : misplaced.filter({ $0.status.state < .running }) {
            draft.desire(.shutdown, of: task)
        }
    }

    private static func judge(_ nodeID: String, _ service: Service, isBound: Bool, _ draft: Draft) -> Verdict {
        let verdict = draft.snapshot.read(Node.self, nodeID) { node -> Verdict in
            if node.status.hasLeft { return .lost }
            if node.isDrained, node.status.state != .down, draft.snapshot.isNeededToUnmount(service, on: nodeID) {
                return .stay
            }
            if isBound { return node.keepsBoundTasks && fits(service, on: node) ? .stay : .go }
            if node.isLost(at: draft.now), !service.spec.waitsForLostNode { return .lost }
            return mayStay(service, on: node) ? .stay : .go
        }
        return verdict ?? .lost
    }

    /// Whether the node is one that the service's constraints, platforms and image allow.
    package static func fits(_ service: Service, on node: Node) -> Bool {
        // There may be thousands of nodes.
        guard service.hasDemands else { return true }
        let placement = service.spec.taskTemplate.placement
        let traits = NodeTraits(node)
        guard traits.supports(service.platforms(for: service.spec.taskTemplate)) else { return false }
        // Constraints that cannot be read were refused by the API; such a service fits nowhere.
        guard let constraints = try? ConstraintSet(placement?.constraints) else { return false }
        return constraints.isSatisfied(by: traits)
    }

    private static func mayStay(_ service: Service, on node: Node) -> Bool {
        if node.isDrained { return false }
        if node.status.state == .down { return service.spec.isGlobal || service.spec.waitsForLostNode }
        return fits(service, on: node)
    }

    /// Whether only new constraints or a new image are in the way, and not those that the task was made with. Then the update replaces it like
    /// all others, instead of all at once. A global service has no other node for it.
    private static func mayWaitForUpdate(_ task: ClusterTask, in service: Service, on node: Node) -> Bool {
        let mayRun = task.boundVolumes == nil ? !node.isDrained && node.status.state != .down : node.keepsBoundTasks
        guard !service.spec.isGlobal, !service.spec.isJob, mayRun else { return false }
        // Its successor gets a node only when the volume is detached.
        guard task.spec.clusterMounts.isEmpty || service.spec.exclusiveVolume == nil else { return false }
        var former = service
        former.spec.taskTemplate = task.spec
        return fits(former, on: node)
    }

    private static func orphan(_ task: ClusterTask, _ draft: inout Draft) {
        let isHere = task.nodeID.flatMap { draft.snapshot.get(Node.self, $0) }.map { !$0.status.hasLeft } ?? false
        var task = task
        task.status.state = .orphaned
        task.status.timestamp = draft.now
        task.status.message = isHere ? "node was down for 24 hours" : "node left the cluster or was removed"
        task.desiredState = max(task.desiredState, .shutdown)
        draft.put(task)
    }
}

extension Service {
    /// Whether it has constraints or platforms, or its image may need certain nodes.
    fileprivate var hasDemands: Bool {
        let placement = spec.taskTemplate.placement
        return placement?.platforms?.isEmpty == false || placement?.constraints?.isEmpty == false
            || imageArchitectures != nil
    }
}

extension Node {
    /// Whether it keeps all tasks that ask for nothing.
    fileprivate var isWell: Bool { status.state != .down && !status.hasLeft && !isDrained }
}
