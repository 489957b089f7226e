import Model
import Planning
import Store

/// The nodes whose assignments some changes may concern. Too many cost time and change nothing else.
enum ConcernedNodes: Equatable {
    case all
    case some(Set<String>)

    static let none = ConcernedNodes.some([])

    func contains(_ nodeID: String) -> Bool {
        guard case .some(let ids) = self else { return true }
        return ids.contains(nodeID)
    }

    func union(_ other: ConcernedNodes) -> ConcernedNodes {
        guard case .some(let ids) = self, case .some(let more) = other else { return .all }
        return .some(ids.union(more))
    }

    mutating func add(_ nodeID: String) {
        guard case .some(var ids) = self else { return }
        // Else the set would be copied.
        self = .none
        ids.insert(nodeID)
        self = .some(ids)
    }

    mutating func add(_ event: ChangeEvent) {
        guard case .changes(_, let changes) = event else {
            self = .all
            return
        }
        for change in changes where self != .all {
            if change.wakes.contains(.allAgents) { self = .all }
            if change.wakes.contains(.agentsOfRow) { add(row: change) }
        }
    }

    private mutating func add(row change: Change) {
        switch change.table {
        case ClusterTask.table:
            for task in [change.before(ClusterTask.self), change.after(ClusterTask.self)] {
                if let nodeID = task?.nodeID { add(nodeID) }
            }
        case Node.table:
            let (old, new) = (change.before(Node.self)?.clusterAddress, change.after(Node.self)?.clusterAddress)
            // Nodes that fetch volumes from it need its new address.
            if old != nil, new != nil, old != new { self = .all } else { add(change.id) }
        case FolderProbe.table:
            if let probe = change.after(FolderProbe.self) ?? change.before(FolderProbe.self) { add(probe.nodeID) }
        case Service.table: if change.changesPortAddresses || change.changesNeededVolumes { self = .all }
        default: preconditionFailure("the table \(change.table) has no rule for the agents of a row")
        }
    }
}

extension Change {
    /// Whether `VolumeNeeds` may differ, also on nodes that have no task of the service.
    fileprivate var changesNeededVolumes: Bool {
        let (old, new) = (before(Service.self)?.spec, after(Service.self)?.spec)
        let names = [old, new].map { $0?.taskTemplate.containerSpec?.mounts?.compactMap(\.volumeName) ?? [] }
        // The anonymous volumes of a stopped service become free without the change of a task.
        return names[0] != names[1]
            || new == nil && (old?.isStopped == true || old?.replicas == 0 || before(Service.self)?.sleep != nil)
    }

    /// Whether a service opens its ports on other addresses. That changes no task, and only the nodes with tasks have its host ports.
    fileprivate var changesPortAddresses: Bool {
        guard let old = before(Service.self), let new = after(Service.self) else { return false }
        return PortAddresses(of: old.spec) != PortAddresses(of: new.spec)
    }
}
