package import Model
import Platform
package import Scheduler
package import Store

/// What placement takes from the earlier tasks in the slots of waiting tasks.
package struct SlotHistory {
    private enum Limits {
        /// A slot keeps failing after this many failures within `window`, or in a row.
        static let failures = 2
        static let window: Duration = .seconds(3600)
    }

    /// The tasks that run until a successor takes over. Those that give way do not count for hard rules about replicas either.
    private(set) var replaced: [(task: ClusterTask, givesWay: Bool)] = []
    /// The failures in the slot of each restart, by the ID of the waiting task.
    package private(set) var failures: [String: SlotFailures] = [:]

    package init(of waiting: [ClusterTask], in snapshot: Snapshot) {
        let givingWay = waiting.compactMap {
            Succession.predecessor(of: $0, in: snapshot) ?? Succession.origin(of: $0, in: snapshot)
        }
        var known: Set<String> = []
        add(givingWay, givesWay: true, &known, snapshot)
        let free = waiting.filter { $0.slot != nil && $0.mainTask == nil }
        for (serviceID, tasks) in Dictionary(grouping: free, by: \.serviceID).sorted(by: { $0.key < $1.key }) {
            let all = snapshot.taskSet(ofService: serviceID)
            if tasks[0].jobIteration == nil { add(Self.superseded(in: all), givesWay: false, &known, snapshot) }
            let restarts = tasks.filter { $0.notBefore != nil }
            guard !restarts.isEmpty else { continue }
            let ended = Dictionary(grouping: all.filter(RestartPolicy.hasEnded), by: \.slot)
            for task in restarts {
                failures[task.id] = SlotFailures(
                    nodeIDs: Self.failedNodeIDs(of: task, ended[task.slot] ?? []),
                    originID: task.movesFrom.flatMap { snapshot.get(ClusterTask.self, $0)?.nodeID })
            }
        }
    }

    private mutating func add(_ tasks: [ClusterTask], givesWay: Bool, _ known: inout Set<String>, _ snapshot: Snapshot)
    {
        for task in tasks.flatMap({ Succession.leaving(with: $0, in: snapshot) })
        where task.status.state >= .assigned && known.insert(task.id).inserted {
            replaced.append((task, givesWay))
        }
    }

    /// The active tasks that have a younger one in their slot.
    private static func superseded(in tasks: TaskSet) -> [ClusterTask] {
        var youngest: [Int?: ClusterTask] = [:]
        var older: [ClusterTask] = []
        tasks.each { task in
            guard task.desiredState <= .running, !task.status.state.isTerminal,
                let other = youngest.updateValue(task, forKey: task.slot)
            else { return }
            let isYounger = (other.createdAt, other.id) < (task.createdAt, task.id)
            older.append(isYounger ? other : task)
            if !isYounger { youngest[task.slot] = other }
        }
        return older
    }

    /// Empty unless the slot keeps failing.
    private static func failedNodeIDs(of task: ClusterTask, _ ended: [ClusterTask]) -> [String] {
        let failed = ended.filter {
            $0.specVersion == task.specVersion && $0.jobIteration == task.jobIteration
                && task.createdAt - $0.updatedAt < Limits.window
        }
        guard max(failed.count, task.quickEnds ?? 0) >= Limits.failures else { return [] }
        return failed.sorted { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }.compactMap(\.nodeID)
    }
}
