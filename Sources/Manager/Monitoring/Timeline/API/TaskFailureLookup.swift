import APIClient
import HTTP
import Model
import Planning
import Platform
import Store

/// Finds the end of a task, and the entries that may explain it, among those that a caller may see. Pure.
struct TaskFailureLookup {
    enum Limits {
        /// How far before a task's end the entries are listed.
        static let lookBack: Duration = .seconds(3_600)
        static let changes = 20
    }

    private let query: TimelineQuery
    private let shown: [TimelineRecord]

    init(_ query: TimelineQuery, in history: TimelineHistory) {
        self.query = query
        shown = query.shown(in: history)
    }

    /// The record of a task's end. The state has tasks that the timeline has thinned out, and the timeline has those that are removed.
    ///
    /// - Parameter reference: a task's ID; a service or a slot such as `web.1`, for its last failed task; or the beginning of a task's ID.
    /// - Throws: `Refusal` or `HTTPError` if there is no such task, or it has not ended by itself.
    func end(of reference: String) throws -> TimelineRecord {
        let (view, ends) = (query.view, shown.filter { $0.task != nil })
        if let record = ends.last(where: { $0.entry.taskID == reference }) { return record }
        if let record = ends.last(where: { $0.task?.name == reference && $0.entry.severity != nil }) { return record }
        let service = view.snapshot.get(Service.self, reference) ?? view.snapshot.named(Service.self, reference).first
        let isShown = service.map { view.policy?.allows(.read, .task, labels: $0.spec.labels ?? [:]) ?? true } ?? false
        var ofService = ends.filter { TimelineQuery.concerns($0.entry, service: reference) }
        if isShown || !ofService.isEmpty {
            if let service, isShown, let task = lastFailedTask(of: service) {
                ofService += record(of: task).map { [$0] } ?? []
            }
            guard let last = ofService.filter({ $0.entry.severity != nil }).max(by: TimelineRecord.isEarlier) else {
                throw Refusal(.notFound, "no task of \(reference) has failed")
            }
            return last
        }
        let matches = ends.filter { $0.entry.taskID?.hasPrefix(bytes: reference) == true }
        guard matches.count <= 1 else {
            throw Refusal(.invalid, "task \(reference) is ambiguous. Use more characters of its ID")
        }
        if let match = matches.first { return match }
        let task = try view.find(ClusterTask.self, reference)
        guard let record = record(of: task) else {
            throw HTTPError(.conflict, "task \(task.id) has not failed: its state is \(task.status.state.rawValue)")
        }
        return record
    }

    /// The entries of the last hour about the task's stack, service and node, and the last change of its service.
    func changes(before end: TimelineRecord) -> [TimelineEntry] {
        let task = end.entry
        let earlier = shown.filter { $0.entry.time <= task.time }
        let lastUpdate = earlier.last {
            $0.entry.isOf(.update) && $0.entry.serviceID == task.serviceID && $0.isRepetitive == nil
        }
        let related = earlier.filter { record in
            let entry = record.entry
            guard task.time - entry.time <= Limits.lookBack, record != lastUpdate else { return false }
            if entry.serviceID == task.serviceID { return record.task == nil }
            if entry.stack != nil, entry.stack == task.stack { return true }
            return entry.isOf(.node, .alert) && record.nodeID != nil && record.nodeID == end.nodeID
        }
        // A neighbour that crashes in a loop must not push out the release.
        let ranked = related.filter { $0.isRepetitive == true } + related.filter { $0.isRepetitive != true }
        return (ranked + (lastUpdate.map { [$0] } ?? [])).suffix(Limits.changes).sorted(by: TimelineRecord.isEarlier)
            .map(query.entry)
    }

    private func lastFailedTask(of service: Service) -> ClusterTask? {
        var last: ClusterTask?
        query.view.snapshot.taskSet(ofService: service.id).each { task in
            guard task.status.state == .failed || task.status.state == .rejected else { return }
            if last.map({ $0.status.timestamp < task.status.timestamp }) ?? true { last = task }
        }
        return last
    }

    private func record(of task: ClusterTask) -> TimelineRecord? {
        let snapshot = query.view.snapshot
        return shown.last { $0.task != nil && $0.entry.taskID == task.id }
            ?? TimelineDerivation.record(
                ofEnded: task, labels: task.accessLabels(in: snapshot),
                on: task.nodeID.flatMap { snapshot.read(Node.self, $0, \.displayName) })?.finished()
    }
}
