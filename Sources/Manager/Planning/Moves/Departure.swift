import Model
import Platform
import Scheduler
import Store

/// The reason why a task has to leave its node. `MovePlanner` decides how it leaves.
enum Departure {
    /// The node has left the cluster, was removed, or has been down for a day. Nobody will report the task's exit.
    case orphaned
    /// The node is down. The task may still run there.
    case silence
    case drain
    /// The host shuts down, or is drained with `--stop-all`. The task stops even if it has no other place.
    case eviction
    /// The node no longer meets the constraints, or cannot run the image of a member of the task's group.
    case mismatch
    /// The node has a condition, and has not started the task.
    case stalled
    case rebalance
}

/// Finds the `Departure` of the tasks of one service.
///
/// A task that is bound to its volumes stays on a node that is drained or down. A CSI plugin stays on a drained node until its volumes are
/// detached. Members of a group leave with their main task (`GroupOrchestrator`).
struct DepartureRules {
    private let service: Service
    private let snapshot: Snapshot
    private let groups: ServiceGroups
    private let now: Timestamp
    /// When a task may have to leave although nothing changes.
    private(set) var nextDeadline: Timestamp?
    /// The members of its group whose images need certain nodes. Empty if no node could run them all.
    private var demandingMembers: [Service] = []
    private let hasDemands: Bool
    private let rebalancedTaskID: String?
    /// Whether the service fits, by node ID.
    private var fitting: [String: Bool] = [:]

    init(_ service: Service, _ draft: Draft) {
        let snapshot = draft.snapshot
        self.service = service
        self.snapshot = snapshot
        groups = draft.groups
        now = draft.now
        let members = (draft.groups.beside(service.id) + draft.groups.before(service.id))
            .compactMap { snapshot.get(Service.self, $0) }.filter { $0.imageArchitectures != nil }
        let isCandidate = { (node: Node) in
            node.status.state != .down && node.isActive && node.runsImages(of: members) && service.fits(on: node)
        }
        if !members.isEmpty, service.spec.replicas != nil, snapshot.contains(Node.self, where: isCandidate) {
            demandingMembers = members
        }
        hasDemands = service.hasDemands || !demandingMembers.isEmpty
        rebalancedTaskID = snapshot.get(Rebalance.self, Rebalance.onlyID)?.moves.first { $0.state == .moving }?.taskID
    }

    /// Nil for a task that may stay. A task that has been told to stop can only be `orphaned`.
    mutating func departure(of task: ClusterTask) -> Departure? {
        guard let nodeID = task.nodeID, !task.status.state.isTerminal else { return nil }
        // Most services have no demands, and most nodes are well.
        if task.id != rebalancedTaskID, !hasDemands || fitting[nodeID] == true && demandingMembers.isEmpty,
            snapshot.read(Node.self, nodeID, { $0.status.state != .down && !$0.isDrained && $0.conditions == nil })
                == true
        {
            return nil
        }
        guard let node = snapshot.get(Node.self, nodeID), !node.status.hasLeft else { return .orphaned }
        let isBound = snapshot.isBound(task)
        // A task with the discovery API may hold locks, which must not end before it has exited.
        if node.isLost(at: now), !isBound, !service.spec.waitsForLostNode, !task.spec.usesDiscovery { return .orphaned }
        guard task.desiredState <= .running, service.spec.group == nil else { return nil }
        let isDown = node.status.state == .down
        if node.isDrained, !isDown, snapshot.isNeededToUnmount(service, on: nodeID) { return nil }
        if !node.keepsBoundTasks { return .eviction }
        if !isBound {
            if isDown, !service.spec.isGlobal, !service.spec.waitsForLostNode { return .silence }
            if node.isDrained { return .drain }
            if isDown { return nil }
            if task.status.state >= .assigned, !node.runsImages(of: demandingMembers) { return .mismatch }
        }
        let fits = fitting[nodeID] ?? service.fits(on: node)
        fitting[nodeID] = fits
        if !fits, !isLeftToUpdate(task, on: node) { return .mismatch }
        if let deadline = StalledStart.deadline(of: task, on: node, groups, snapshot) {
            if deadline > now {
                nextDeadline = min(nextDeadline ?? deadline, deadline)
            } else if StalledStart.hasHealthyNode(for: task, in: snapshot) {
                return .stalled
            }
        }
        return task.id == rebalancedTaskID ? .rebalance : nil
    }

    /// Whether only a new version excludes the node, and the task's own constraints still allow it. The update then replaces the task.
    private func isLeftToUpdate(_ task: ClusterTask, on node: Node) -> Bool {
        // A global service has no other node for it.
        guard !service.spec.isGlobal, !service.spec.isJob else { return false }
        // Its successor gets a node only when the volume is detached.
        guard task.spec.clusterMounts.isEmpty || service.spec.exclusiveVolume == nil else { return false }
        var previous = service
        previous.spec.taskTemplate = task.spec
        return previous.fits(on: node)
    }
}

extension Node {
    fileprivate func runsImages(of services: [Service]) -> Bool {
        services.allSatisfy { NodeTraits(self).supports($0.platforms(for: $0.spec.taskTemplate)) }
    }
}
