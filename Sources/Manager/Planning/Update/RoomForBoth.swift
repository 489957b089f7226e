import Model
import Overlay
import Platform
import Scheduler
import Store

/// An update that starts first needs room for two tasks of a slot. Where a node fits only one (a port of the host, one task for
/// each node, most of the memory), the new task would wait for ever for what the old one holds. If a subnet is full, so would the new
/// task of an update that stops first.
struct RoomForBoth {
    /// A slot whose new task waits for a node or an address.
    struct Wait {
        let new: ClusterTask
        let old: [ClusterTask]

        /// Nil if the newest task does not wait, or nobody has said yet that it does so in vain.
        init?(_ newest: ClusterTask, besides old: [ClusterTask]) {
            guard newest.status.state <= .pending, newest.status.error != nil, !old.isEmpty else { return nil }
            new = newest
            self.old = old
        }
    }

    /// Slots whose new task gets its place only if the old one stops. Resources that others release at the moment may
    /// be enough.
    static func blocked(_ waits: [Wait], _ draft: Draft) -> [Wait] {
        if waits.isEmpty { return [] }
        let snapshot = draft.snapshot
        // A node that is still to come to a new leader may have room, unless the task has one of its own.
        let isNodeAwaited = snapshot.all(Node.self).contains { $0.isActive && $0.status.isDoubted }
        let pending = waits.filter { $0.new.status.state == .pending && (!isNodeAwaited || $0.new.nodeID != nil) }
        let soon = placeable(pending, without: [], snapshot)
        let stuck = pending.filter { !soon.contains($0.new.id) && !inheritsRoom($0.new, snapshot) }
        let afterwards = placeable(stuck, without: Set(stuck.flatMap(\.old).map(\.id)), snapshot)
        return stuck.filter { afterwards.contains($0.new.id) }
            + waits.filter { $0.new.status.state == .new && inheritsAddresses($0, snapshot) }
    }

    /// The new tasks that nodes have room for once all tasks that are to stop have done so, and `others` too.
    private static func placeable(_ waits: [Wait], without others: Set<String>, _ snapshot: Snapshot) -> Set<String> {
        guard !waits.isEmpty else { return [] }
        let loads = snapshot.all(Node.self).map { node in
            NodeLoad(node, tasks: snapshot.tasks(onNode: node.id)) { task in
                // What runs beside a task goes with it.
                task.desiredState <= .running && !others.contains(task.id) && !others.contains(task.mainTask?.id ?? "")
            }
        }
        let context = PlacementContext(snapshot)
        let tasks = waits.map { pending($0.new, context, snapshot) }
        return Set(Scheduler.place(tasks, on: loads).filter { $0.nodeID != nil }.map(\.taskID))
    }

    /// Whether the scheduler will give a held task the room of its predecessor.
    private static func inheritsRoom(_ task: ClusterTask, _ snapshot: Snapshot) -> Bool {
        guard task.replaces != nil else { return false }
        let context = PlacementContext(snapshot)
        let pending = pending(task, context, snapshot)
        return Succession.inheritedNode(of: task, asking: pending, afterStops: true, context, snapshot) != nil
    }

    private static func pending(_ task: ClusterTask, _ context: PlacementContext, _ snapshot: Snapshot) -> PendingTask {
        var pending = context.pending(task)
        guard let volumes = context.volumes(of: task), let home = VolumeHome(volumes, snapshot).nodeID else {
            return pending
        }
        (pending.nodeID, pending.isBoundToData) = (pending.nodeID ?? home, volumes.isBinding)
        return pending
    }

    /// Whether the new task waits for full networks, and gets an address on each of them once the old tasks have stopped.
    private static func inheritsAddresses(_ wait: Wait, _ snapshot: Snapshot) -> Bool {
        let full = (wait.new.spec.networks ?? []).map(\.target).filter {
            !wait.new.hasAddress(on: $0) && isFull($0, snapshot)
        }
        return !full.isEmpty
            && full.allSatisfy { id in wait.old.contains { $0.hasAddress(on: id) } && !hasOtherClaim(on: id, snapshot) }
    }

    /// Whether the network has no address left, and gets none back soon.
    private static func isFull(_ networkID: String, _ snapshot: Snapshot) -> Bool {
        guard let capacity = snapshot.get(Network.self, networkID)?.addressAllocator?.capacity else { return false }
        let tasks = snapshot.all(ClusterTask.self).count { $0.keepsAddress(on: networkID) }
        return tasks + snapshot.all(Service.self).count { $0.hasAddress(on: networkID) } >= capacity
    }

    /// Whether a service, or a task whose slot has no address to give up, waits for the network and could take the freed address.
    private static func hasOtherClaim(on networkID: String, _ snapshot: Snapshot) -> Bool {
        let isServiceWaiting = snapshot.all(Service.self).contains { service in
            service.spec.isVirtual && service.spec.attachedNetworks.contains { $0.target == networkID }
                && !service.hasAddress(on: networkID)
        }
        return isServiceWaiting
            || snapshot.newTasks.contains { task in
                task.desiredState <= .running && task.spec.networks?.contains { $0.target == networkID } == true
                    && !snapshot.taskSet(ofService: task.serviceID).contains {
                        Slot.key(of: $0) == Slot.key(of: task) && $0.keepsAddress(on: networkID)
                    }
            }
    }
}

extension ClusterTask {
    fileprivate func hasAddress(on networkID: String) -> Bool {
        networksAttachments?.contains { $0.network.id == networkID } == true
    }

    /// Whether it has an address there and is not about to give it up.
    fileprivate func keepsAddress(on networkID: String) -> Bool {
        !status.state.isTerminal && desiredState <= .running && hasAddress(on: networkID)
    }
}

extension Service {
    fileprivate func hasAddress(on networkID: String) -> Bool {
        endpoint.virtualIPs?.contains { $0.networkID == networkID } == true
    }
}
