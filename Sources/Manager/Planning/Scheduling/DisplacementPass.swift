package import Model
package import Scheduler
package import Store

/// Stops tasks of low priority where others of much higher priority fit nowhere. What is stopped waits for another place.
///
/// Each claimant gets its node at once, which is kept for it (`ClusterTask.displaces`): otherwise the room that becomes free first would
/// go to others, and more would have to stop.
package enum DisplacementPass {
    package enum Limits {
        /// Tasks that stop for one.
        package static let forOne = 5
        /// Tasks that stop at the same time in the whole cluster; the next ones follow when these have ended.
        static let atOnce = 5
    }

    /// - Parameter groups: the tasks without a node, in the order in which they are to be placed.
    static func plan(_ groups: [SchedulingPass.Group], _ context: PlacementContext, _ draft: inout Draft) {
        let groups = groups.filter { group in
            // A replicated task that is bound to a node is moving there (`Rebalancer`): the one before it still runs.
            let task = group.tasks[0]
            let isMoving = task.slot != nil && task.nodeID != nil && task.mainTask == nil
            return !isMoving && context.mayDisplace(group.pending.serviceID)
        }
        guard !groups.isEmpty else { return }
        let nodes = draft.snapshot.all(Node.self)
        // A node that is still to come to a new leader may have room.
        guard !nodes.contains(where: { $0.isActive && $0.status.isDoubted }) else { return }
        var room = Limits.atOnce - stopping(on: nodes, draft.snapshot)
        var loads = nodes.map { loadOfStaying(on: $0, context, draft.snapshot) }
        let indices = Dictionary(nodes.indices.map { (nodes[$0].id, $0) }) { first, _ in first }
        for group in groups {
            // What stops anyhow may be enough for some.
            let soon = Scheduler.place([PendingGroup(group.pending, count: group.tasks.count)], on: loads)[0].nodeIDs
            for index in soon.compactMap({ indices[$0] }) { loads[index].add(group.pending) }
            for task in group.tasks.dropFirst(soon.count) {
                guard let choice = choice(for: group, on: loads, context, draft.snapshot) else { break }
                room -= choice.taskIDs.count
                guard room >= 0 else { return }
                displace(choice, for: task, group, context, &draft)
                guard let index = indices[choice.nodeID] else { continue }
                loads[index] = loadOfStaying(on: nodes[index], context, draft.snapshot)
            }
        }
    }

    /// The tasks to stop for a task of the group; nil if there are none, or too many.
    static func choice(
        for group: SchedulingPass.Group, on loads: [NodeLoad], _ context: PlacementContext, _ snapshot: Snapshot
    ) -> Displacement? {
        guard context.mayDisplace(group.pending.serviceID) else { return nil }
        return Scheduler.displacement(for: group.pending, on: loads, most: Limits.forOne) { nodeID in
            tenants(of: nodeID, below: group.pending.serviceID, context, snapshot)
        }
    }

    /// Whether a task on the node that is kept for this one has yet to stop: one that gives way to it, or was to stop anyhow.
    static func isUnderWay(for task: ClusterTask, in snapshot: Snapshot) -> Bool {
        snapshot.tasks(onNode: task.nodeID ?? "").contains { $0.desiredState > .running && $0.status.state.isOnNode }
    }

    private static func stopping(on nodes: [Node], _ snapshot: Snapshot) -> Int {
        // Of those that were lost with their node nobody may ever hear that they have stopped.
        nodes.filter { $0.status.state != .down }.reduce(0) { sum, node in
            sum
                + snapshot.tasks(onNode: node.id).count {
                    !$0.status.state.isTerminal && $0.status.reason == .displaced
                }
        }
    }

    private static func displace(
        _ displacement: Displacement, for task: ClusterTask, _ group: SchedulingPass.Group, _ context: PlacementContext,
        _ draft: inout Draft
    ) {
        let snapshot = draft.snapshot
        let displaced = displacement.taskIDs.compactMap { snapshot.get(ClusterTask.self, $0) }
        for other in displaced {
            var other = other
            other.desiredState = max(other.desiredState, .shutdown)
            other.status.error =
                "displaced by \(task.placeName(in: snapshot)), priority \(group.priority) over "
                + "\(context.priority(of: other.serviceID))"
            other.status.reason = .displaced
            draft.put(other)
        }
        var task = task
        task.nodeID = displacement.nodeID
        task.displaces = displacement.taskIDs
        let names = displaced.map { $0.placeName(in: snapshot) }.joined(separator: ", ")
        task.status.note(TaskNote("waiting for \(names) to stop, of lower priority", .displacing))
        draft.put(task)
    }

    /// Tasks that may have to leave a node for a task of the service: those of much lower priority, unless their data is there. A team's
    /// service displaces only tasks of that team.
    package static func tenants(
        of nodeID: String, below serviceID: String, _ context: PlacementContext, _ snapshot: Snapshot
    ) -> [Displacement.Tenant] {
        let (claimant, teams) = (context.priority(of: serviceID), context.teams(limiting: serviceID))
        return snapshot.tasks(onNode: nodeID).compactMap { task in
            let priority = context.priority(of: task.serviceID)
            guard task.status.state.isOnNode, task.desiredState <= .running,
                priority <= claimant - PlacementLabels.displacingDifference,
                let service = snapshot.get(Service.self, task.serviceID),
                teams.allSatisfy({ $0.owns(service.spec.labels) }),
                RestartPolicy.wantsReplacement(of: task, in: service), !context.hasLocalVolume(task),
                task.mainTask == nil
            else { return nil }
            return Displacement.Tenant(task, priority: priority)
        }
    }

    /// The node as it is once everything has stopped that is to, with the tasks that are sure to come.
    ///
    /// - Parameter successor: a task for which the others of its slot leave as well, with what runs beside them.
    package static func loadOfStaying(
        on node: Node, _ context: PlacementContext, _ snapshot: Snapshot, before successor: ClusterTask? = nil
    ) -> NodeLoad {
        let tasks = snapshot.tasks(onNode: node.id)
        let former = Set(tasks.filter { $0.serviceID == successor?.serviceID && $0.slot == successor?.slot }.map(\.id))
        let stays = { (task: ClusterTask) in
            task.desiredState <= .running && !former.contains(task.id) && !former.contains(task.mainTask?.id ?? "")
        }
        var load = NodeLoad(node, tasks: tasks, where: stays)
        for task in tasks where task.status.state < .assigned && task.displaces != nil && stays(task) {
            load.add(context.pending(task))
        }
        return load
    }
}

extension ClusterTask {
    /// `web.1`, or `agent.host2` in a global service.
    package func placeName(in snapshot: Snapshot) -> String {
        if let slot { return "\(serviceName).\(slot)" }
        let node = nodeID.flatMap { snapshot.get(Node.self, $0) }
        return "\(serviceName).\(node?.description.hostname ?? nodeID ?? "unassigned")"
    }
}
