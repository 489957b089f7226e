import Model
import Platform
import Scheduler
import Store

/// Gives pending tasks their nodes, or says on them why none fits.
package struct SchedulingPass {
    enum Limits {
        /// Waiting tasks that ask the same, up to which each new figure in their reason is written. With more of them, only another
        /// cause is news: one more megabyte free would rewrite thousands of tasks.
        static let detailedTasks = 100
    }

    private let context: PlacementContext
    private let snapshot: Snapshot
    /// With the tasks that were placed so far.
    private var loads: [NodeLoad]
    private let indices: [String: Int]
    /// Tasks whose place others are leaving.
    private let claimants: [ClusterTask]
    /// See `SlotHistory.failures`.
    private var failures: [String: SlotFailures] = [:]

    private init(_ snapshot: Snapshot, _ context: PlacementContext, _ book: inout LoadBook) {
        self.snapshot = snapshot
        self.context = context
        book.read(snapshot)
        (loads, indices, claimants) = (book.loads, book.indices, book.claimants)
    }

    /// - Parameters:
    ///   - serviceIDs: whose waiting tasks are tried; nil: everybody's.
    ///   - changed: the services that changed, where nodes did not; nil: any may have. Of the others' tasks that had no place before,
    ///     one is tried for all that ask the same.
    ///   - hold: how long tasks that may go anywhere still wait for nodes to come.
    package static func plan(
        _ draft: inout Draft, _ book: inout LoadBook, of serviceIDs: [String]? = nil, changed: [String]? = nil,
        hold: Duration? = nil
    ) {
        let snapshot = draft.snapshot
        let pending = snapshot.servicesWithPendingTasks
        // Most rounds: the context would read the labels of all services.
        guard !pending.isEmpty else { return }
        let context = PlacementContext(snapshot)
        let asked = serviceIDs.map { $0 + context.followers(of: $0) } ?? pending
        let queues = asked.map { ($0, snapshot.pendingTasks(ofService: $0)) }.filter { !$0.1.isEmpty }
        guard !queues.isEmpty else { return }
        var pass = SchedulingPass(snapshot, context, &book)
        pass.placeClaimants(&draft)
        var waiting: [ClusterTask] = []
        for (serviceID, queue) in queues {
            let isChanged = changed?.contains(serviceID) ?? true
            if !isChanged, !context.mayDisplace(serviceID),
                pass.isHopeless(book.representatives(of: serviceID, queue, context))
            {
                continue
            }
            waiting += queue.filter { $0.desiredState <= .running && $0.displaces == nil }
        }
        if let hold {
            for task in waiting where task.nodeID == nil { draft.wake(task.serviceID, at: draft.now + hold) }
            waiting.removeAll { $0.nodeID == nil }
        }
        guard !waiting.isEmpty else { return }
        pass.read(SlotHistory(of: waiting, in: snapshot))
        var unplaced = pass.placeMembers(waiting, &draft)
        unplaced += pass.place(pass.groups(of: waiting.filter { $0.mainTask == nil }, &draft), &draft)
        if hold == nil { DisplacementPass.plan(unplaced, context, &draft) }
    }

    // MARK: Groups

    /// Tasks that ask the same of a node.
    struct Group {
        var tasks: [ClusterTask]
        var pending: PendingTask
        /// The message of a task that could not go where its data is.
        var note: TaskNote?
        /// The message of a task that waits for the node of its data, in place of the scheduler's reason.
        var wait: TaskNote?
        /// The only nodes that have the folders of a task without a home; nil for all nodes.
        var nodeIDs: Set<String>?
        /// False for a task that waits whatever room the nodes have.
        var isPlaceable = true
        /// When such a task is tried again, if nothing changes before.
        var retry: Timestamp?

        var priority = PlacementLabels.defaultPriority
        /// Whether a node keeps room for it that it has had before.
        var isOwedRoom = false

        /// Keeps the tasks from all nodes.
        mutating func hold(_ note: TaskNote) {
            wait = note
            isPlaceable = false
        }

        /// The same with a text that no program acts on.
        mutating func hold(_ text: String) { hold(TaskNote(text)) }
    }

    /// Tasks of one version of a service ask the same, unless each is bound to a node of its own.
    struct Version: Hashable {
        let revision: UInt64?
        let serviceID: String
        let ports: [PortConfig]?
        let failures: SlotFailures

        init?(_ task: ClusterTask, _ context: PlacementContext, failures: SlotFailures = SlotFailures()) {
            guard task.nodeID == nil, !context.hasLocalVolume(task) else { return nil }
            serviceID = task.serviceID
            revision = task.specVersion?.index
            ports = task.ports
            self.failures = failures
        }
    }

    /// The groups in the order in which they are placed: by priority, then who needs no other's company, then who has data on a node, so
    /// that nobody takes the room that the task before left there. Then come those that have waited, the oldest first, and then the new
    /// ones, the largest first.
    private func groups(of waiting: [ClusterTask], _ draft: inout Draft) -> [Group] {
        var groups: [Group] = []
        var known: [Version: Int] = [:]
        var volumes = VolumePlacement(snapshot, context, folders: draft.folders, at: draft.now)
        for task in waiting {
            let failed = failures[task.id] ?? SlotFailures()
            let version = volumes.operation(stopping: task) == nil ? Version(task, context, failures: failed) : nil
            if let index = version.flatMap({ known[$0] }) {
                groups[index].tasks.append(task)
                continue
            }
            if let version { known[version] = groups.count }
            var group = Group(tasks: [task], pending: context.pending(task))
            group.priority = context.priority(of: task.serviceID)
            group.pending.failures = failed
            group.isOwedRoom =
                group.pending.reservation.memoryBytes > 0 && loads.contains { $0.owesRoom(to: group.pending) }
            let load = { (id: String) in indices[id].map { loads[$0] } }
            if version == nil { volumes.direct(&group, load: load) }
            volumes.prefer(&group, load: load)
            groups.append(group)
        }
        for probe in volumes.newProbes where !draft.snapshot.has(FolderProbe.self, probe.id) { draft.put(probe) }
        for index in groups.indices where !groups[index].isSorted {
            groups[index].tasks.sort { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }
        }
        return groups.sorted { left, right in
            let (one, other) = (left.tasks[0], right.tasks[0])
            let (rank, otherRank) = (left.rank, right.rank)
            if rank != otherRank { return rank < otherRank }
            return (one.createdAt, one.id) < (other.createdAt, other.id)
        }
    }

    /// Whether tasks that had no place before have none now either, even before others are placed.
    ///
    /// - Parameter tasks: one for all that ask the same; nil if each is to be looked at.
    private func isHopeless(_ tasks: [ClusterTask]?) -> Bool {
        guard let tasks else { return false }
        return tasks.allSatisfy { task in
            Scheduler.place([PendingGroup(context.pending(task), count: 1)], on: loads)[0].nodeIDs.isEmpty
        }
    }

    // MARK: Placing

    /// Places members of groups first, in the room that is kept for them. From then on nobody else gets what others of them still need.
    private mutating func placeMembers(_ waiting: [ClusterTask], _ draft: inout Draft) -> [Group] {
        let members = waiting.filter { $0.mainTask != nil }
        let unplaced = place(groups(of: members, &draft), &draft)
        for task in members {
            guard let placed = draft.snapshot.get(ClusterTask.self, task.id), placed.status.state == .assigned,
                let index = placed.nodeID.flatMap({ indices[$0] })
            else { continue }
            loads[index].add(placed, peak: snapshot.learnedUsage(of: placed.serviceID))
        }
        for room in context.keptRoom(in: draft.snapshot) {
            guard let index = indices[room.nodeID] else { continue }
            loads[index].reserved = loads[index].reserved + room.reservation
        }
        return unplaced
    }

    /// Places what fits, and returns the groups of which some tasks are left, with these.
    private mutating func place(_ groups: [Group], _ draft: inout Draft) -> [Group] {
        for group in groups where !group.isPlaceable {
            explain(group.wait ?? TaskNote(""), to: group.tasks, &draft)
            if let retry = group.retry { draft.wake(group.tasks[0].serviceID, at: retry) }
        }
        let isLimited = { (group: Group) in group.nodeIDs != nil || !group.tasks[0].spec.clusterMounts.isEmpty }
        for group in groups where group.isPlaceable && isLimited(group) {
            for task in group.tasks { placeAmongSomeNodes(task, of: group, &draft) }
        }
        let groups = groups.filter { $0.isPlaceable && !isLimited($0) }
        // The scheduler would look at every node all the same.
        guard !groups.isEmpty else { return [] }
        let placements = Scheduler.place(
            groups.map { PendingGroup($0.pending, count: $0.tasks.count) }, on: loads,
            seed: Self.seed(for: groups.map { $0.tasks[0] }))
        var unplaced: [Group] = []
        for (group, placement) in zip(groups, placements) {
            for (task, nodeID) in zip(group.tasks, placement.nodeIDs) {
                assign(task, to: nodeID, note: group.note, &draft)
            }
        }
        for (group, placement) in zip(groups, placements) {
            guard let reason = placement.explanation else { continue }
            var rest = group
            rest.tasks.removeFirst(placement.nodeIDs.count)
            rest.tasks.removeAll { placeOverPredecessor($0, of: group, &draft) }
            if rest.tasks.isEmpty { continue }
            explain(group.wait ?? TaskNote(reason), to: rest.tasks, &draft)
            unplaced.append(rest)
        }
        return unplaced
    }

    /// Places a task with CSI volumes, or with folders that only some nodes have. The claims of each such task decide on the next one.
    private mutating func placeAmongSomeNodes(_ task: ClusterTask, of group: Group, _ draft: inout Draft) {
        let volumes = task.spec.clusterMounts.isEmpty ? nil : CSIPlacement(task: task, snapshot: draft.snapshot)
        var nodes: Set<String>
        do { nodes = try volumes?.nodes() ?? group.nodeIDs ?? [] } catch {
            return explain(error.note, to: [task], &draft)
        }
        if let having = group.nodeIDs { nodes.formIntersection(having) }
        let need = volumes == nil ? "have its directories and files" : "can mount its volumes"
        let allowed = nodes.sorted().compactMap { indices[$0].map { loads[$0] } }
        let placement = Scheduler.place(
            [PendingGroup(group.pending, count: 1)], on: allowed, seed: Self.seed(for: [task]))[0]
        let chosen =
            placement.nodeIDs.first
            ?? Succession.inheritedNode(of: task, asking: group.pending, context, draft.snapshot)
        guard let nodeID = chosen, nodes.contains(nodeID) else {
            return explain(
                group.wait ?? TaskNote("among the nodes that \(need): \(placement.explanation ?? "")"), to: [task],
                &draft)
        }
        volumes?.claim(on: nodeID, &draft)
        assign(task, to: nodeID, note: group.note, &draft)
        // `placeMembers` counts members itself.
        if task.mainTask == nil, let index = indices[nodeID] { loads[index].add(group.pending) }
    }

    /// Has the waiting tasks placed as if the tasks that are being replaced were gone, and away from nodes on which they keep failing.
    private mutating func read(_ history: SlotHistory) {
        failures = history.failures
        for (old, givesWay) in history.replaced {
            guard let index = old.nodeID.flatMap({ indices[$0] }) else { continue }
            loads[index].discount(old, peak: snapshot.learnedUsage(of: old.serviceID), givesWay: givesWay)
        }
    }

    /// Gives a task that fits nowhere else the room of the task that it replaces. False if there is none, or that is not enough.
    private func placeOverPredecessor(_ task: ClusterTask, of group: Group, _ draft: inout Draft) -> Bool {
        guard let nodeID = Succession.inheritedNode(of: task, asking: group.pending, context, draft.snapshot) else {
            return false
        }
        assign(task, to: nodeID, note: group.note, &draft)
        return true
    }

    /// Decides between equal nodes. It does not depend on the revision, so that a plan names the nodes that the change will take. Each
    /// restart of a task that ended has another one: its node may be the cause.
    private static func seed(for tasks: [ClusterTask]) -> UInt64 {
        tasks.compactMap(\.notBefore).reduce(0) {
            $0 &+ UInt64(truncatingIfNeeded: $1.seconds &+ Int64($1.nanoseconds))
        }
    }

    private func assign(_ task: ClusterTask, to nodeID: String, note: TaskNote?, _ draft: inout Draft) {
        var task = task
        task.nodeID = nodeID
        task.prepareData(on: nodeID, snapshot)
        DatabaseSuccession.prepare(&task, on: nodeID, snapshot)
        HostnamePlanner.name(&task, on: nodeID, &draft)
        task.genericResources = GenericAssignment.choose(for: task, on: nodeID, in: draft.snapshot)
        task.status.state = .assigned
        task.status.timestamp = draft.now
        task.status.message = "scheduler assigned task to node"
        task.status.note(note)
        if let command = snapshot.loadCommand(for: task) { task.changeData { $0.load = command } }
        draft.put(task)
    }

    private func explain(_ explanation: TaskNote, to tasks: [ClusterTask], _ draft: inout Draft) {
        for var task in tasks where isNews(explanation.description, to: task, among: tasks.count) {
            task.status.note(explanation)
            draft.put(task)
        }
    }

    private func isNews(_ explanation: String, to task: ClusterTask, among count: Int) -> Bool {
        guard let known = task.status.error, known != explanation else { return task.status.error == nil }
        guard count > Limits.detailedTasks else { return true }
        let isWord: (UInt8) -> Bool = { !$0.isDigit }
        return !known.utf8.lazy.filter(isWord).elementsEqual(explanation.utf8.lazy.filter(isWord))
    }

    /// Tasks for which others stop get their node as soon as there is room, before anybody else. Until then it is kept for them.
    private mutating func placeClaimants(_ draft: inout Draft) {
        for task in claimants {
            guard let nodeID = task.nodeID, let index = indices[nodeID] else { continue }
            let pending = context.pending(task)
            if task.status.state == .pending, Scheduler.objection(to: pending, on: loads[index]) == nil {
                assign(task, to: nodeID, note: nil, &draft)
            } else if !DisplacementPass.isUnderWay(for: task, in: snapshot),
                snapshot.get(Node.self, nodeID)?.status.isDoubted == false
            {
                // Something else keeps it away now. Its successor is placed anew.
                draft.desire(.shutdown, of: task)
            }
            loads[index].add(pending)
        }
    }
}

extension SchedulingPass.Group {
    /// What counts before the age, the least first.
    fileprivate var rank: (Int, Int, Int, Int64) {
        let hasHome = tasks[0].nodeID == nil && pending.nodeID != nil
        // Reservations of new services are served in the order of their creation.
        let need = tasks[0].movesFrom == nil ? pending.need.learned : pending.need.expected
        let size = tasks[0].status.error == nil ? need.memoryBytes : .max
        return (-priority, pending.companions.with.count, hasHome || isOwedRoom ? 0 : 1, -size)
    }

    fileprivate var isSorted: Bool {
        zip(tasks, tasks.dropFirst()).allSatisfy { ($0.createdAt, $0.id) <= ($1.createdAt, $1.id) }
    }
}
