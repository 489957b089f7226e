import Model
import Planning
import Store

/// What a round has to look at. A larger scope costs time and changes nothing else.
package struct Scope: Equatable {
    /// Whether all services are looked at.
    private(set) var isAll = false
    private(set) var services: Set<String> = []
    /// Nodes whose tasks may have to go, or to come back.
    private(set) var nodes: Set<String> = []
    /// Networks whose services and containers may get addresses now.
    private(set) var networks: Set<String> = []
    /// Whether a node came, went or changed, so that others than its tasks may be concerned: global services, and tasks that wait.
    private(set) var hasNodeChanges = false
    /// Whether a volume, its copies or an operation on it changed, which tasks may be waiting for.
    private(set) var hasVolumeChanges = false

    static let all = Scope(isAll: true)
    static let none = Scope()

    package static func services(_ ids: Set<String>) -> Scope { Scope(services: ids) }

    /// Whether there may be thousands of such changes, one after the other, of which each costs a look at many services.
    var isWide: Bool { isAll || hasNodeChanges }
}

extension Scope {
    /// What a change may matter to.
    init(_ change: Change) {
        let wakes = change.wakes
        self.init(isAll: wakes.contains(.allPlanners), hasVolumeChanges: wakes.contains(.volumePlanners))
        guard wakes.contains(.plannersOfRow) else { return }
        switch change.table {
        case ClusterTask.table:
            if let id = (change.after(ClusterTask.self) ?? change.before(ClusterTask.self))?.serviceID { add(id) }
        case Service.table: add(change.id)
        case Node.table: add(change.before(Node.self), change.after(Node.self))
        case Network.table:
            var old = change.before(Network.self)
            let new = change.after(Network.self)
            // The ingress addresses of new nodes matter to no service.
            if let new, new.ingress, new.nodeAddresses?.count ?? 0 > old?.nodeAddresses?.count ?? 0 {
                old?.nodeAddresses = new.nodeAddresses
            }
            guard old?.matters != new?.matters else { break }
            // Services do not name the ingress network.
            if (new ?? old)?.ingress == true { self = .all } else { networks.insert(change.id) }
        case ClusterVolume.table:
            let (old, new) = (change.before(ClusterVolume.self), change.after(ClusterVolume.self))
            guard old?.matters != new?.matters, let record = new ?? old else { break }
            hasVolumeChanges = true
            nodes.insert(record.nodeID)
        case CSIVolume.table:
            hasVolumeChanges = true
            for volume in [change.before(CSIVolume.self), change.after(CSIVolume.self)] {
                nodes.formUnion(volume?.claims.map(\.nodeID) ?? [])
            }
        case Rebalance.table:
            // The tasks that moves make are looked at with their services.
            add(change.id)
            for move in change.after(Rebalance.self)?.moves ?? [] where !move.isOver { add(move.serviceID) }
        default: preconditionFailure("the table \(change.table) has no rule for the planners of a row")
        }
    }

    private mutating func add(_ old: Node?, _ new: Node?) {
        let (before, after) = (old?.matters, new?.matters)
        guard before != after else { return }
        hasNodeChanges = true
        // A node that comes to a new leader has the tasks that it had.
        guard let id = old?.id, before?.mattersToItsTasks != after?.mattersToItsTasks else { return }
        nodes.insert(id)
    }

    mutating func add(_ serviceID: String) { if !isAll { services.insert(serviceID) } }

    mutating func add(_ other: Scope) {
        if isAll { return }
        if other.isAll {
            self = .all
            return
        }
        services.formUnion(other.services)
        nodes.formUnion(other.nodes)
        networks.formUnion(other.networks)
        hasNodeChanges = hasNodeChanges || other.hasNodeChanges
        hasVolumeChanges = hasVolumeChanges || other.hasVolumeChanges
    }

    /// Sorted.
    func serviceIDs(_ snapshot: Snapshot) -> [String] {
        // Tasks of deleted services are looked at too.
        if isAll { return Set(snapshot.all(Service.self).map(\.id)).union(snapshot.servicesWithTasks).sorted() }
        var ids = services
        for nodeID in nodes { snapshot.taskSet(onNode: nodeID).each { ids.insert($0.serviceID) } }
        if !networks.isEmpty {
            ids.insert(ClusterTask.noService)
            // Tasks of a former version may wait for a network that the service no longer names.
            ids.formUnion(snapshot.newTasks.map(\.serviceID))
            let attached = snapshot.all(Service.self) {
                $0.spec.attachedNetworks.contains { networks.contains($0.target) }
            }
            ids.formUnion(attached.map(\.id))
        }
        if hasNodeChanges || hasVolumeChanges { ids.formUnion(snapshot.servicesWithPendingTasks) }
        if hasNodeChanges {
            for service in snapshot.all(Service.self) where service.spec.isGlobal { ids.insert(service.id) }
        }
        return ids.sorted()
    }
}

extension Change {
    /// Whether a task only went on: it did not end, and is to do what it was to do before.
    var isProgress: Bool {
        guard let old = before(ClusterTask.self), let new = after(ClusterTask.self) else { return false }
        return old.desiredState == new.desiredState && !new.status.state.isTerminal
    }

    /// Whether a task has ended or left its node, so that others may get its place, its ports or its addresses. After changes of nodes,
    /// all waiting tasks are tried anyway.
    var givesRoom: Bool {
        guard let task = before(ClusterTask.self), !task.status.state.isTerminal else { return false }
        return after(ClusterTask.self)?.status.state.isTerminal ?? true
    }
}

extension ClusterVolume {
    /// The record as planners see it.
    fileprivate var matters: ClusterVolume {
        var record = self
        (record.version, record.updatedAt) = (ObjectVersion(), createdAt)
        (record.volume.size, record.volume.containers) = (nil, nil)
        return record
    }
}

extension Network {
    /// The network as planners see it: the resting addresses matter only to a leader's first round.
    fileprivate var matters: Network {
        var network = withoutRest
        network.version = ObjectVersion()
        network.updatedAt = createdAt
        return network
    }
}

extension Node {
    /// What its tasks see of it, where it has not left: whether the leader has heard of it yet is nothing to them.
    fileprivate var mattersToItsTasks: Node {
        var node = self
        if node.status.state != .down { node.status.state = .ready }
        return node
    }

    /// The node as planners see it.
    fileprivate var matters: Node {
        var node = self
        node.version = ObjectVersion()
        node.updatedAt = createdAt
        node.status.message = nil
        node.status.address = nil
        node.managerStatus = nil
        node.dataPathAddress = nil
        node.certificate = nil
        node.clusterAddress = nil
        node.role = nil
        node.incarnation = nil
        node.problem = nil
        return node
    }
}
