import Model
import Planning
import Platform
import Store

/// Reports of agents about their tasks, gathered and written into the state in batches. A task never moves backwards,
/// and an ended task does not live again.
actor StatusReports {
    enum Limits {
        /// Between two writes, so that reports of many agents share one.
        static let interval: Duration = .milliseconds(20)
        static let retry = Backoff(from: .milliseconds(200), to: .milliseconds(200))
        static let batch = Command.writesLimit
    }

    private struct Report {
        let status: TaskStatus
        let nodeID: String
    }

    private let store: Store
    private let proposer: any Proposer
    private let clock: any TimeSource
    private let signal = Signal()
    private var pending: [String: Report] = [:]
    /// The tasks in `pending`, those first that wait longest.
    private var queue: [String] = []

    init(store: Store, proposer: any Proposer, clock: any TimeSource) {
        self.store = store
        self.proposer = proposer
        self.clock = clock
    }

    /// Adds reports of a node. Only the furthest report for each task waits; reports of tasks that are not the node's
    /// are dropped.
    func add(_ updates: [TaskStatusUpdate], from nodeID: String) {
        let snapshot = store.snapshot
        for update in updates where snapshot.read(ClusterTask.self, update.taskID, { $0.nodeID == nodeID }) == true {
            let waiting = pending[update.taskID]
            if let waiting, waiting.status.state > update.status.state { continue }
            if waiting == nil { queue.append(update.taskID) }
            pending[update.taskID] = Report(status: update.status, nodeID: nodeID)
        }
        if !updates.isEmpty { signal.wake() }
    }

    func run() async {
        let loop = ControlLoop(
            to: "store the statuses of tasks", on: clock, wokenBy: signal, rest: .fixed(Limits.interval),
            retry: Limits.retry)
        await loop.run {
            while !pending.isEmpty, !Task.isCancelled {
                let ids = queue.prefix(Limits.batch)
                queue.removeFirst(ids.count)
                let batch = ids.compactMap { id in pending.removeValue(forKey: id).map { (id: id, report: $0) } }
                do {
                    try await store.update(through: proposer, at: clock.wall) { transaction in
                        for (id, report) in batch { Self.write(report, of: id, to: &transaction) }
                    }
                } catch {
                    let missing = batch.filter { pending[$0.id] == nil }
                    for (id, report) in missing { pending[id] = report }
                    queue.insert(contentsOf: missing.map(\.id), at: 0)
                    throw error
                }
            }
            return nil
        }
    }

    private static func write(_ report: Report, of id: String, to transaction: inout Transaction) {
        guard var task = transaction.get(ClusterTask.self, id), task.nodeID == report.nodeID,
            !task.status.state.isTerminal
        else { return }
        guard report.status.state >= task.status.state else {
            // Its node has restarted it without a manager, and its checks have to pass again.
            guard task.spec.hasTrafficChecks, task.status.state == .running, report.status.awaitsHealth else { return }
            task.status.failedReadiness = report.status.failedReadiness
            task.status.leaderClaim = nil
            return transaction.putLast(task)
        }
        let (previous, hadClaim) = (task.status, task.claimsLeadership)
        task.status = TaskNote.kept(from: previous, in: report.status)
        let hasNewKills = task.status.memoryKills != nil && task.status.memoryKills != previous.memoryKills
        task.status.memoryKillsReportedAt = hasNewKills ? transaction.now : previous.memoryKillsReportedAt
        if task.claimsLeadership, !hadClaim { transaction.recordClaim(of: &task) }
        transaction.putLast(task)
    }
}
