import Access
import Dispatcher
import HTTP
import Model
import Planning
import Platform
import Store

/// `GET /cluster/reports`: the reports of the tasks that have a report command. Docker has no such route.
enum TaskReportRoutes {
    static func register(in leader: inout LeaderRoutes) {
        leader.get("/cluster/reports", .read(.task, .byLabels)) { api, request in
            let (view, reports, now) = (try api.view(for: request), api.operations.usage.reports, api.now())
            let services = view.snapshot.all(Service.self) { $0.spec.labels?[Label.report.name] != nil }
            let tasks = services.flatMap { view.snapshot.taskSet(ofService: $0.id).filter { view.shows($0) } }
            let rows = tasks.compactMap { task in reports.of(task, at: now).map { TaskReportSummary(id: task.id, $0) } }
            return try .json(rows.sorted { $0.id < $1.id })
        }
    }
}
