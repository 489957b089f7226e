package import Model
import Platform

/// A place that a service fills with one task at a time: a number in replicated services, a node in global ones.
package enum SlotKey: Hashable, Comparable {
    case number(Int)
    case node(String)
    /// The slot of a job's run that goes on beside the others.
    indirect case beside(UInt64, SlotKey)

    var number: Int? {
        switch self {
        case .number(let number): number
        case .node: nil
        case .beside(_, let key): key.number
        }
    }

    var nodeID: String? {
        switch self {
        case .number: nil
        case .node(let nodeID): nodeID
        case .beside(_, let key): key.nodeID
        }
    }
}

extension SlotKey {
    /// The run that the slot belongs to alone.
    var run: UInt64? {
        if case .beside(let run, _) = self { run } else { nil }
    }
}

/// A slot's tasks, those to be removed left out.
package struct Slot {
    package let key: SlotKey
    /// Oldest first.
    package private(set) var tasks: [ClusterTask]

    /// The tasks of a service by slot, ordered by key; tasks that are to be removed have none.
    package static func group(_ tasks: [ClusterTask]) -> [Slot] {
        var bySlot: [SlotKey: [ClusterTask]] = [:]
        for task in tasks where task.desiredState != .remove {
            guard let key = key(of: task) else { continue }
            bySlot[key, default: []].append(task)
        }
        return bySlot.keys.sorted().map { key in Slot(key: key, tasks: bySlot[key] ?? []) }
    }

    package static func key(of task: ClusterTask) -> SlotKey? {
        let key = task.slot.map(SlotKey.number) ?? task.nodeID.map(SlotKey.node)
        guard task.runsBeside == true, let run = task.jobIteration?.index else { return key }
        return key.map { .beside(run, $0) }
    }

    init(key: SlotKey, tasks: [ClusterTask]) {
        self.key = key
        self.tasks = tasks.count < 2 ? tasks : tasks.sorted { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }
    }

    /// Tasks that are to run, or to be made ready for it.
    package var active: [ClusterTask] { tasks.filter { $0.desiredState <= .running } }

    package var hasActive: Bool { tasks.contains { $0.desiredState <= .running } }

    package var newest: ClusterTask? { tasks.last }

    package var number: Int? { key.number }

    package var nodeID: String? { key.nodeID }

    /// Whether nothing is to be done though no task is active: the last one ended and its policy wants no other.
    func isSettled(for service: Service) -> Bool {
        guard !hasActive, let newest else { return false }
        return !RestartPolicy.wantsReplacement(of: newest, in: service)
    }
}
