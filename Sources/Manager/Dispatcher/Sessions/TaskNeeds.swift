import Model
import Planning
import Store

/// What the assigned tasks of one node refer to, as long as they have not ended. Pure.
struct TaskNeeds: Sendable, Equatable {
    /// Sorted.
    private(set) var networkIDs: [String] = []
    /// Secrets and configs, including deleted ones.
    private(set) var fileIDs: Set<String> = []
    private(set) var hasHostPorts = false

    init(_ tasks: TaskSet) { for task in tasks.filter(\.status.state.isOnNode) { add(task) } }

    /// Reads only the tasks that have changed, unless one of them may have given something up.
    ///
    /// - Parameter former: the tasks that these needs are of.
    func following(_ tasks: TaskSet, after former: TaskSet) -> TaskNeeds {
        if tasks.stamp == former.stamp { return self }
        let (old, new) = tasks.difference(from: former)
        var (needs, rest) = (self, old[...])
        for task in new {
            if let before = rest.first, before.id == task.id,
                before.status.state.isOnNode == task.status.state.isOnNode,
                before.sharedSpec == task.sharedSpec, before.networksAttachments == task.networksAttachments,
                before.ports == task.ports
            {
                rest.removeFirst()
            } else if task.status.state.isOnNode {
                needs.add(task)
            }
        }
        return rest.isEmpty ? needs : TaskNeeds(tasks)
    }

    private mutating func add(_ task: ClusterTask) {
        for id in (task.networksAttachments ?? []).lazy.map(\.network.id) where !networkIDs.contains(id) {
            let place = networkIDs.firstIndex { $0 > id } ?? networkIDs.count
            networkIDs.insert(id, at: place)
        }
        fileIDs.formUnion((task.spec.containerSpec?.files ?? []).compactMap(\.id))
        if task.ports?.contains(where: { $0.publishMode == .host }) == true { hasHostPorts = true }
    }
}
