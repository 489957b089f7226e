import Model
package import Store

/// Since when this leader has known that tasks are to stop, by its monotonic clock. The time of day in the tasks is that of whoever led
/// then, and may be set.
package struct StopTimes {
    private var begins: [String: Duration] = [:]

    package init() {}

    /// `now` where it is news.
    mutating func begin(of taskID: String, at now: Duration) -> Duration {
        if let begin = begins[taskID] { return begin }
        begins[taskID] = now
        return now
    }

    mutating func forget(_ taskID: String) { begins[taskID] = nil }

    package mutating func forgetEnded(in snapshot: Snapshot) {
        guard !begins.isEmpty else { return }
        begins = begins.filter { snapshot.get(ClusterTask.self, $0.key)?.status.state.isTerminal == false }
    }
}
