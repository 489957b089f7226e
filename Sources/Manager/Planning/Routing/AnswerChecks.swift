import Model
import Platform
import Store

/// Decides which tasks must answer HTTP before they count as started: those of a version that has not shown yet that it works.
/// A restart of a working version only has to open its ports, so that a database that is down does not keep its clients from starting.
struct AnswerChecks {
    /// The number of tasks of the former version that an update asks how they answer.
    private static let askedTasks = 3

    private let service: Service
    private let routes: [WebRoute]

    init(of service: Service, routes: [WebRoute]) {
        self.service = service
        self.routes =
            service.spec.labels?[Label.updateCheck.name] == "off" ? [] : routes.filter { $0.tls != .passthrough }
    }

    /// Whether a task that is created now gets checks.
    func applyToNewTasks(_ snapshot: Snapshot) -> Bool {
        switch service.updateStatus?.state {
        case UpdateState.updating: true
        case UpdateState.rollbackStarted: false
        default:
            !snapshot.taskSet(ofService: service.id).contains {
                Self.hasWorked($0) && !TaskFactory.isDirty($0, in: service, snapshot)
            }
        }
    }

    /// One request for each port, as its first route would pass it on. Nil if there is none.
    func requests(to ports: [String: UInt16]) -> [TaskRouting.Check]? {
        var checks: [TaskRouting.Check] = []
        for route in routes {
            guard let port = ports[route.id], !checks.contains(where: { $0.port == port }) else { continue }
            let path = route.path.after(bytes: route.options.strippedPrefix ?? "").map(String.init) ?? route.path
            checks.append(
                .init(
                    port: port, host: route.host == .any ? "localhost" : route.host.text.replacing("*", with: "www"),
                    path: service.spec.labels?[Label.updateCheck.name] ?? (path.isEmpty ? "/" : path),
                    upstream: route.options.upstream ?? .http, isSecure: route.tls != .off))
        }
        return checks.isEmpty ? nil : checks
    }

    /// Updates the checks of the tasks that are starting: the label may have changed, or the former version may answer with errors.
    func plan(_ draft: inout Draft) {
        let snapshot = draft.snapshot
        let starting = draft.tasks(of: service.id) {
            $0.routing?.checks != nil && $0.status.state < .running && $0.desiredState <= .running
                && !TaskFactory.isDirty($0, in: service, snapshot)
        }
        guard !starting.isEmpty else { return }
        let former = askFormerVersion(&draft)
        let failsToo = !former.isEmpty && former.allSatisfy(\.answersWithError)
        for var task in starting {
            guard var routing = task.routing else { continue }
            routing.checks = requests(to: routing.ports)
            routing.acceptsErrors = failsToo || service.watchesErrors ? true : nil
            routing.failsAtErrors = former.isEmpty ? nil : true
            guard routing != task.routing else { continue }
            task.routing = routing
            draft.put(task)
        }
    }

    /// Asks some tasks of the former version how they answer, once in each update.
    ///
    /// - Returns: those that were asked.
    private func askFormerVersion(_ draft: inout Draft) -> [ClusterTask] {
        guard service.updateStatus?.state == UpdateState.updating, let start = service.updateStatus?.startedAt else {
            return []
        }
        let asked = draft.tasks(of: service.id) { $0.routing?.askedAt == start }
        guard asked.isEmpty else { return asked }
        let snapshot = draft.snapshot
        let former = draft.tasks(of: service.id) {
            [.starting, .running].contains($0.status.state) && $0.routing != nil
                && TaskFactory.isDirty($0, in: service, snapshot)
        }
        let running = former.filter { $0.status.state == .running }
        // A task that is being stopped may be of a still earlier version, and may never answer.
        let serving = running.filter { $0.desiredState <= .running }
        let chosen = [serving, running].first { !$0.isEmpty } ?? former
        return chosen.sorted { $0.id < $1.id }.prefix(Self.askedTasks).map { given in
            var task = given
            task.routing?.checks = requests(to: given.routing?.ports ?? [:])
            task.routing?.askedAt = start
            draft.put(task)
            return task
        }
    }

    /// A task without checks is a restart of a version that has worked.
    private static func hasWorked(_ task: ClusterTask) -> Bool {
        guard let routing = task.routing else { return false }
        return routing.checks == nil || task.status.state == .running
            || task.status.containerStatus?.answer != nil && (!task.answersWithError || routing.acceptsErrors == true)
    }
}

extension Service {
    /// Whether an update is under way that too many errors would take back.
    package var watchesErrors: Bool {
        guard let status = updateStatus, status.errorRate == nil, spec.maxErrorShare != nil else { return false }
        return status.state == UpdateState.updating
            || status.state == UpdateState.paused && status.awaitsPromotion == true
    }
}
