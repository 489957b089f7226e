import Model
import Scheduler
import Store

/// The load of each node and the waiting tasks, kept from round to round. Only nodes and services with changes are
/// looked at again, because there may be a hundred thousand tasks.
package struct LoadBook {
    /// What a node's load was counted from.
    private struct Page {
        let id: String
        /// Since when the node itself is what it is.
        var edition: UInt64 = 0
        /// Of its tasks; 0 for none.
        var stamp: UInt64 = .max
    }

    /// Tasks of a service that wait for a node.
    private struct Queue {
        let stamp: UInt64
        let representatives: [ClusterTask]?
    }

    private var nodes = Projection<Node, NodeLoad> { NodeLoad($0) }
    /// One for each node, sorted by id.
    private var pages: [Page] = []
    /// Of all nodes, sorted by id.
    private(set) var loads: [NodeLoad] = []
    /// Where each node is among them.
    private(set) var indices: [String: Int] = [:]
    /// The tasks whose place others are leaving, by node.
    private var claimantsByNode: [String: [ClusterTask]] = [:]
    private var queues: [String: Queue] = [:]
    /// The table of `LearnedUsage` that the loads were counted with.
    private var learned: [String: ComputeSize] = [:]
    private var learnedStamp: UInt64?

    /// The tasks whose place others are leaving, in the order of the nodes.
    var claimants: [ClusterTask] { claimantsByNode.sorted { $0.key < $1.key }.flatMap(\.value) }

    package init() {}

    /// Takes over what the snapshot has.
    mutating func read(_ snapshot: Snapshot) {
        let edition = nodes.edition
        nodes.follow(snapshot)
        if nodes.edition != edition { arrange() }
        readLearned(snapshot)
        var index = 0
        // Sorted by the nodes' ids as well.
        for (nodeID, tasks) in snapshot.taskSetsByNode {
            while index < pages.count, pages[index].id != nodeID, pages[index].id < nodeID {
                count(nil, at: index)
                index += 1
            }
            // Tasks may be left of a node that is gone.
            guard index < pages.count, pages[index].id == nodeID else { continue }
            count(tasks, at: index)
            index += 1
        }
        for index in index..<pages.count { count(nil, at: index) }
        queues = queues.filter { snapshot.has(Service.self, $0.key) }
    }

    /// Has the nodes counted again for which something new was learned.
    private mutating func readLearned(_ snapshot: Snapshot) {
        guard learnedStamp != snapshot.stamp(of: LearnedUsage.self) else { return }
        learnedStamp = snapshot.stamp(of: LearnedUsage.self)
        let previous = learned
        learned = Dictionary(snapshot.all(LearnedUsage.self).map { ($0.id, $0.size) }) { first, _ in first }
        for id in Set(learned.keys).union(previous.keys) where learned[id] != previous[id] {
            if let index = indices[id] { pages[index].stamp = .max }
            snapshot.taskSet(ofService: id).each { task in
                if let index = task.nodeID.flatMap({ indices[$0] }) { pages[index].stamp = .max }
            }
        }
    }

    /// Makes room for nodes that came, and forgets those that went.
    private mutating func arrange() {
        let ids = nodes.entries.lazy.map(\.id)
        if pages.count == nodes.entries.count, zip(pages, ids).allSatisfy({ $0.id == $1 }) { return }
        let former = indices
        let (oldPages, oldLoads) = (pages, loads)
        pages = ids.map { id in former[id].map { oldPages[$0] } ?? Page(id: id) }
        loads = nodes.entries.map { entry in former[entry.id].map { oldLoads[$0] } ?? entry.value }
        indices = Dictionary(pages.indices.map { [pages] in (pages[$0].id, $0) }) { first, _ in first }
        claimantsByNode = claimantsByNode.filter { indices[$0.key] != nil }
    }

    private mutating func count(_ tasks: TaskSet?, at index: Int) {
        let (edition, stamp) = (nodes.entries[index].edition, tasks?.stamp ?? 0)
        guard pages[index].edition != edition || pages[index].stamp != stamp else { return }
        (pages[index].edition, pages[index].stamp) = (edition, stamp)
        var load = nodes.entries[index].value
        load.others = learned[pages[index].id] ?? .zero
        var claimants: [ClusterTask] = []
        tasks?.each { task in
            if task.status.state >= .assigned {
                load.add(task, peak: learned[task.serviceID])
            } else if task.displaces != nil, task.desiredState <= .running {
                claimants.append(task)
            }
        }
        loads[index] = load
        claimantsByNode[pages[index].id] = claimants.isEmpty ? nil : claimants
    }

    /// One task for each version of the service that waits; nil if one of them was never tried, or asks for a node of its own.
    mutating func representatives(
        of serviceID: String, _ tasks: TaskSet, _ context: PlacementContext
    ) -> [ClusterTask]? {
        if let known = queues[serviceID], known.stamp == tasks.stamp { return known.representatives }
        var versions: [SchedulingPass.Version: ClusterTask] = [:]
        var isKnown = true
        for task in tasks.tasks where isKnown {
            guard task.status.error != nil, let version = SchedulingPass.Version(task, context) else {
                isKnown = false
                continue
            }
            if versions[version] == nil { versions[version] = task }
        }
        let representatives = isKnown ? versions.values.sorted { $0.id < $1.id } : nil
        queues[serviceID] = Queue(stamp: tasks.stamp, representatives: representatives)
        return representatives
    }
}
