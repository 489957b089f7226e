import Access
import Dispatcher
import DockerAPI
import HTTP
import Model
import Planning
import Store

/// Engine API `/tasks`.
struct TaskRoutes: Sendable {
    let api: ClusterAPI

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/tasks", .read(.task, .byLabels)) { api, request in
            let tasks = try Self(api: api).list(request).map(\.shown)
            // Docker's clients ask so to show progress, and count a job's tasks from 0 there.
            let countsFromZero = request.query["filters"]?.contains("_up-to-date") ?? false
            return try .json(countsFromZero ? tasks.map(\.countedFromZero) : tasks)
        }
        leader.get("/tasks/{id}", .read(.task, .byLabels)) { try .json(Self(api: $0).find($1).shown) }
        leader.get("/tasks/{id}/logs", .read(.task, .byLabels)) { api, request in
            let task = try Self(api: api).find(request)
            let isTTY = task.spec.containerSpec?.tty ?? false
            let subject = LogSubject(serviceID: task.serviceID, taskID: task.id)
            return try LogAnswer(request, of: subject, isTTY: isTTY).response(from: api)
        }
    }

    private func find(_ request: HTTPRequest) throws -> ClusterTask {
        let view = try api.view(for: request)
        let task = try view.find(ClusterTask.self, try request.capture("id"))
        return view.redacting(task.withReadinessOfSidecars(in: view.snapshot))
    }

    private func list(_ request: HTTPRequest) throws -> [ClusterTask] {
        let filters = try QueryFilters(
            request,
            known: ["id", "name", "label", "service", "node", "desired-state", "_up-to-date", "runtime"])
        let view = try api.view(for: request)
        let snapshot = view.snapshot
        do {
            try filters.check("desired-state", among: TaskState.allCases.map(\.rawValue))
        } catch { throw HTTPError(.badRequest, "\(error)") }
        return view.all(ClusterTask.self).filter { task in
            task.spec.attachment == nil && filters.allowID(task.id)
                && filters.allow("name") { task.containerName.hasPrefix($0) || task.serviceName.hasPrefix($0) }
                && filters.matchLabels(task.labels ?? [:])
                && filters.allow("service") {
                    task.serviceID == $0 || task.serviceName == $0 || task.serviceID.hasPrefix($0)
                }
                && filters.allow("node") { Self.is(task, on: $0, snapshot) }
                && filters.allow("desired-state") { Self.is(task, desired: $0) }
                && filters.allow("_up-to-date") { Self.isUpToDate(task, snapshot) == ($0 == "true" || $0 == "1") }
                && filters.allow("runtime") { $0 == "container" }
        }.map { view.redacting($0.withReadinessOfSidecars(in: snapshot)) }
    }

    private static func `is`(_ task: ClusterTask, on node: String, _ snapshot: Snapshot) -> Bool {
        guard let nodeID = task.nodeID else { return false }
        return nodeID.hasPrefix(node) || snapshot.get(Node.self, nodeID)?.description.hostname == node
    }

    /// The docker command says `running`, `shutdown` or `accepted`.
    private static func `is`(_ task: ClusterTask, desired state: String) -> Bool {
        task.desiredState.rawValue == state
    }

    /// Whether the task has the service's present settings. Work that has completed does not count once a task with other settings has
    /// followed it: a migration that returns to earlier settings runs again, and its dependents must wait for that.
    private static func isUpToDate(_ task: ClusterTask, _ snapshot: Snapshot) -> Bool {
        guard let service = snapshot.get(Service.self, task.serviceID),
            !TaskFactory.isDirty(task, in: service, snapshot)
        else { return false }
        guard task.status.state == .complete, task.specVersion != service.specVersion, !service.spec.isJob,
            task.spec.restartPolicy?.condition ?? .any != .any || task.isFinal == true
        else { return true }
        return !snapshot.taskSet(ofService: service.id).contains {
            $0.slot == task.slot && (task.slot != nil || $0.nodeID == task.nodeID) && $0.createdAt > task.createdAt
                && TaskFactory.isDirty($0, in: service, snapshot)
        }
    }
}
