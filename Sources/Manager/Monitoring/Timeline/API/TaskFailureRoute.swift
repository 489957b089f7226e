import Access
import ControlAPI
import HTTP
import Model
import Planning
import Platform
import Store

/// `GET /cluster/tasks/{id}/failure`: joins the timeline with the log and the memory that the task's node has kept.
struct TaskFailureRoute: Sendable {
    private enum Limits {
        static let lines = 50
        static let minutes = 60
        static let answer: Duration = .seconds(3)
        /// The log is searched this far beyond the task's life, because the node's clock may differ from the leader's.
        static let clockDifference: Duration = .seconds(3_600)
    }

    let api: ClusterAPI

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/cluster/tasks/{id}/failure", .read(.task, .byLabels)) {
            try .json(await Self(api: $0).failure($1))
        }
    }

    private func failure(_ request: HTTPRequest) async throws -> TaskFailure {
        let timeline = TimelineRoutes(api: api)
        let (history, mergeWarnings) = try await timeline.history()
        var warnings = mergeWarnings
        let query = try timeline.query(for: request)
        let lookup = TaskFailureLookup(query, in: history)
        let end = try lookup.end(of: try request.capture("id"))
        let memoryQuery = UsageHistory.Query(
            ids: [end.entry.taskID ?? ""], firstMinute: Int(end.entry.time.seconds / 60) - Limits.minutes + 1,
            minutesPerStep: 1, steps: Limits.minutes)
        var failure = TaskFailure(
            end.entry, task: end.task?.name ?? "", reason: end.task?.reason ?? "",
            memory: UsageHistory(for: memoryQuery))
        failure.memoryLimit = end.task?.memoryLimit
        failure.changes = lookup.changes(before: end)
        if let node = end.nodeID.flatMap({ api.snapshot.get(Node.self, $0) }) {
            async let memory = try? await self.memory(memoryQuery, on: node)
            let found = await LogSearcher(api, search(for: end, query.view.policy), on: [node]).collect()
            failure.lines = found.lines.reversed()
            warnings += found.warnings
            if let series = await memory {
                failure.memory.add(series, steps: memoryQuery.steps)
            } else {
                failure.memory.missingNodes = 1
                if found.warnings.isEmpty {
                    warnings.append("\(failure.node) did not return the task's memory metrics")
                }
            }
        } else if end.nodeID != nil {
            warnings.append("the task's node has been removed, and with it the task's log and memory metrics")
        }
        failure.warnings = warnings.isEmpty ? nil : warnings
        return failure
    }

    private func search(for end: TimelineRecord, _ policy: AccessPolicy?) -> LogSearch {
        var search = LogSearch()
        search.services = end.entry.serviceID.map { [$0] } ?? []
        search.taskID = end.entry.taskID
        search.since = end.task.map { $0.createdAt + (.zero - Limits.clockDifference) }
        search.until = end.entry.time + Limits.clockDifference
        search.isReversed = true
        search.limit = Limits.lines
        search.policy = policy
        return search
    }

    private func memory(_ query: UsageHistory.Query, on node: Node) async throws -> [UsageHistory.Series]? {
        guard let client = api.client(of: node) else { return nil }
        return try await withTimeLimit(Limits.answer, on: api.clock) {
            try await client.callNode(.post, UsageHistory.Query.path, json: query).decode([UsageHistory.Series].self)
        }
    }
}
