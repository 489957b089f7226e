import Model
import Planning
import Store

/// The objects that a reader of the stream of changes must look at again, by their IDs.
struct ChangedObjects: Sendable {
    var nodes: Set<String> = []
    var services: Set<String> = []
    /// Services that are the same, but whose counts of tasks may differ.
    var recounted: Set<String> = []
    var releases: Set<String> = []
    var tasks: Set<String> = []
    /// Kinds that the stream does not carry, of which an object that the caller may read has changed.
    var stale: Set<AccessPolicy.Kind> = []

    private static let uncarried: [String: any LabelledObject.Type] = {
        let types: [any LabelledObject.Type] = [
            Network.self, Secret.self, Config.self, ClusterVolume.self, VolumeCopies.self, VolumeOperation.self,
            VolumeBackup.self, CSIVolume.self,
        ]
        return Dictionary(uniqueKeysWithValues: types.map { ($0.table, $0) })
    }()

    /// Whether a change can matter to a reader. A token's change may end the stream.
    static func concernsReaders(_ change: Change) -> Bool {
        switch change.table {
        case Node.table, Service.table, StackRelease.table, ClusterTask.table, AccessToken.table: true
        default: uncarried[change.table] != nil
        }
    }

    /// All nodes, services and releases.
    static func overview(of snapshot: Snapshot) -> ChangedObjects {
        var all = ChangedObjects()
        all.nodes = Set(snapshot.all(Node.self).map(\.id))
        all.services = Set(snapshot.all(Service.self).map(\.id))
        all.releases = Set(snapshot.all(StackRelease.self).map(\.id))
        return all
    }

    /// Adds the changed objects, and those whose lines or visibility depend on them.
    mutating func add(_ changes: [Change], _ view: AccessView) {
        var recountsAll = false
        for change in changes {
            switch change.table {
            case ClusterTask.table:
                let (before, after) = (change.before(ClusterTask.self), change.after(ClusterTask.self))
                if before.map(TaskSummary.init) != after.map(TaskSummary.init) { tasks.insert(change.id) }
                if let task = after ?? before { recounted.insert(task.serviceID) }
            case Service.table:
                services.insert(change.id)
                // Tasks are visible by the labels of their service.
                if !view.isWhole, change.before(Service.self)?.spec.labels != change.after(Service.self)?.spec.labels {
                    tasks.formUnion(view.snapshot.tasks(ofService: change.id).map(\.id))
                }
            case Node.table:
                nodes.insert(change.id)
                recountsAll = recountsAll || Self.affectsCounts(change.before(Node.self), change.after(Node.self))
            case StackRelease.table: releases.insert(change.id)
            default: if let type = Self.uncarried[change.table] { addStale(type, change, view) }
            }
        }
        if recountsAll { recounted.formUnion(view.snapshot.all(Service.self).map(\.id)) }
    }

    /// Tasks on a node that is down do not count as running, and `ServiceStatus` lists the ports that are taken on the others.
    private static func affectsCounts(_ before: Node?, _ after: Node?) -> Bool {
        (before?.status.state == .down) != (after?.status.state == .down)
            || before?.description.hostNetwork?.takenPorts ?? [] != after?.description.hostNetwork?.takenPorts ?? []
    }

    private mutating func addStale<Object: LabelledObject>(_ type: Object.Type, _ change: Change, _ view: AccessView) {
        if [change.before(type), change.after(type)].contains(where: { $0.map(view.shows) == true }) {
            stale.insert(Object.accessKind)
        }
    }
}
