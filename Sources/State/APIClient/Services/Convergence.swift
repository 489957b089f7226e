package import Model
import Platform

/// How far a service is from what is wanted, told from one reading of the cluster. Pure: the waiting is elsewhere.
package struct Convergence: Equatable {
    package enum Verdict: Equatable {
        case converging
        case converged
        /// The canaries run, and the others wait for somebody to promote them.
        case promotable(String)
        /// The service will not get any further by itself.
        case stuck(String)
    }

    /// One slot, or one node of a global service.
    package struct Line: Equatable {
        package var place: String
        package var taskID: String
        /// `web.1`
        package var name: String
        package var state: TaskState
        package var node: String
        /// Why it waits or failed, or else why the task before it failed.
        package var reason: String
        /// Whether `reason` belongs to an earlier task of this place.
        var isReasonOfEarlierTask = false
        /// Whether `reason` is why a node could not prepare a task.
        var isRejection = false
        package var isDone: Bool
        /// How often tasks of this place failed since it is looked at.
        package var failures: Int
        /// And ever, as far as the cluster remembers.
        var allFailures: Int
        /// How often tasks of this place ended with status 0 since it is looked at, and are restarted all the same.
        package var exits = 0
        /// The last that failed since; it may have a log.
        var failedTaskID: String?
        /// The first start whose incomplete data keeps the tasks of this place from starting.
        var failedFirstStart: FirstStart?
    }

    /// The name of the service.
    package var name: String
    package var lines: [Line]
    /// Tasks that should run.
    package var desired: Int
    package var done: Int { lines.count { $0.isDone } }
    package var verdict: Verdict
    /// Whether the tasks are meant to end.
    package var isJob: Bool
    /// Whether each node has one.
    package var isGlobal: Bool
    /// The managers' message about an update that does not go on as asked.
    package var note: String?
    /// The warning about tasks that run although they answer with errors; nil if there are none.
    package var errorWarning: String?
    /// The longest time from creation to failure among the tasks that have failed since the wait began.
    var longestFailedRun: Duration?

    /// Failures or exits of one place after which waiting any longer would only hide them.
    package static let patience = 3

    /// - Parameters:
    ///   - former: tasks that had ended before anybody waited.
    ///   - service: as read with `status=true`.
    ///   - tasks: those of the service's present specification, ended ones included.
    ///   - nodes: names by id.
    package init(service: Service, tasks: [ClusterTask], nodes: [String: String], former: Set<String> = []) {
        name = service.name ?? service.id
        isJob = service.spec.isJob
        isGlobal = service.spec.mode?.global != nil || service.spec.mode?.globalJob != nil
        let isJob = isJob
        let policy = service.spec.taskTemplate.restartPolicy?.condition ?? .any
        // A job's task that has completed is not restarted.
        let condition = isJob && policy == .any ? .onFailure : policy
        var places: [String: [ClusterTask]] = [:]
        for task in tasks where !Self.isOfEarlierUpdate(task, service) { places[task.place, default: []].append(task) }
        lines = places.compactMap { place, tasks in
            let byAge = tasks.sorted { Self.age($0) < Self.age($1) }
            // After a blue-green rollback, a sidecar's newest task is one that was given up.
            guard let newest = byAge.last(where: { $0.desiredState <= .running }) ?? byAge.last else { return nil }
            let failed = byAge.filter { Self.failures.contains($0.status.state) }
            let lately = failed.filter { !former.contains($0.id) }
            let exits = byAge.count {
                $0.status.state == .complete && condition == .any && $0.isFinal != true && !former.contains($0.id)
            }
            let isWanted = newest.desiredState <= .running || isJob && !newest.status.state.isTerminal
            let isComplete = newest.status.state == .complete && (condition != .any || newest.isFinal == true)
            // A slot that scaling took away: its task is meant to end.
            guard isWanted || isComplete || Self.failures.contains(newest.status.state) else { return nil }
            let cause = newest.trouble.isEmpty ? failed.last ?? newest : newest
            return Line(
                place: place, taskID: newest.id, name: newest.shortName(nodes: nodes), state: newest.status.state,
                node: newest.nodeID.map { nodes[$0] ?? $0 } ?? "",
                reason: cause.trouble, isReasonOfEarlierTask: cause.id != newest.id,
                isRejection: cause.status.state == .rejected,
                isDone: isComplete
                    || (isWanted && !isJob && newest.status.state == .running && newest.status.failedReadiness == nil
                        && newest.status.containerStatus?.awaitsSecondAnswer != true
                        && newest.runningFirstStart == nil),
                failures: lately.count,
                allFailures: failed.count, exits: exits,
                failedTaskID: lately.last?.id, failedFirstStart: Self.blockingFirstStart(byAge, former: former))
        }
        lines.sort { ($0.name.count, $0.name) < ($1.name.count, $1.name) }
        if let replicas = service.spec.mode?.replicated?.replicas ?? (service.spec.mode == nil ? 1 : nil) {
            desired = Int(clamping: replicas)
        } else if let job = service.spec.mode?.replicatedJob {
            desired = Int(clamping: job.totalCompletions ?? job.maxConcurrent ?? 1)
        } else {
            // A global service has its tasks made all at once. A node that takes no new ones keeps the former one, and is not
            // waited for.
            desired = lines.count
        }
        if let status = service.updateStatus, ["updating", "rollback_started"].contains(status.state) {
            note = status.isRoutine ? nil : status.message
        }
        let failing = tasks.first {
            $0.status.state == .running && $0.routing?.acceptsErrors == true && $0.answersWithError
                && service.spec.labels?[Label.maxErrors.name] == nil
        }
        errorWarning = failing?.status.containerStatus?.answer.map {
            "\(service.name ?? "") responds with status \($0). It runs, because the previous version responded with an error too"
        }
        longestFailedRun = tasks.filter { $0.status.state == .failed && !former.contains($0.id) }
            .map { $0.status.timestamp - $0.createdAt }.max()
        verdict = .converging
        verdict = judge(service, condition)
    }

    /// The failed first start of a slot's last attempt. One from before the wait counts only while the next attempt is delayed,
    /// and has no choice of the user.
    private static func blockingFirstStart(_ byAge: [ClusterTask], former: Set<String>) -> FirstStart? {
        guard let last = byAge.last(where: { $0.status.state >= .starting }), let newest = byAge.last else {
            return nil
        }
        let isDelayed =
            newest.desiredState == .ready && newest.quickEnds != nil && newest.notBefore ?? .zero > newest.updatedAt
            && newest.nodeID != nil && last.failedFirstStart?.choice(among: newest.data?.choices ?? []) == nil
        return failures.contains(last.status.state) && (!former.contains(last.id) || isDelayed)
            ? last.failedFirstStart : nil
    }

    /// Whether the task failed when the service had the same settings once before, and the present update has not tried them there.
    private static func isOfEarlierUpdate(_ task: ClusterTask, _ service: Service) -> Bool {
        guard let update = service.updateStatus, update.completedAt == nil, let start = update.startedAt else {
            return false
        }
        return failures.contains(task.status.state) && task.createdAt < start && task.specVersion != service.specVersion
    }

    private func judge(_ service: Service, _ condition: RestartPolicy.Condition) -> Verdict {
        if let line = lines.first(where: { !$0.isDone && $0.failedFirstStart != nil }) {
            return .stuck("the first start of \(line.name) has failed: \(line.reason)")
        }
        if let update = service.updateStatus {
            switch update.state {
            case "paused" where update.awaitsPromotion == true, "rollback_paused" where update.awaitsPromotion == true:
                return .promotable(update.message ?? "")
            case "paused", "rollback_paused":
                return .stuck(
                    "the \(update.state == "paused" ? "update" : "rollback") is paused: \(update.message ?? "")")
            case "updating", "rollback_started": return .converging
            default: break
            }
        }
        if service.hasTimedOut {
            return .stuck("its run has reached the time limit")
        }
        if done >= desired, !(isGlobal && lines.isEmpty) { return .converged }
        let limit = service.spec.taskTemplate.restartPolicy?.maxAttempts ?? 0
        for line in lines where Self.failures.contains(line.state) {
            let isGivenUp = condition == .none || (limit > 0 && UInt64(line.allFailures) > limit)
            if isGivenUp { return .stuck("\(line.name) failed and is not restarted: \(line.reason)") }
        }
        if let line = lines.first(where: { !$0.isDone && $0.failures >= Self.patience }) {
            return .stuck("\(line.name) failed \(line.failures) times: \(line.reason)")
        }
        if let line = lines.first(where: { !$0.isDone && $0.exits >= Self.patience }) {
            return .stuck("\(line.name) exited \(line.exits) times with status 0, its command does not keep running")
        }
        return .converging
    }

    /// Whether the command of the service ends by itself and is started again and again.
    var keepsExiting: Bool { lines.contains { $0.exits >= Self.patience } }

    /// Whether nothing moves: every task that does not run waits for a node, or a global service has none that takes tasks.
    var isWaitingForNodes: Bool {
        if isGlobal, lines.isEmpty { return true }
        let waiting = lines.filter { !$0.isDone }
        return !waiting.isEmpty && waiting.allSatisfy { $0.state == .pending && !$0.reason.isEmpty }
    }

    /// Whether all tasks have done their work, and none can fail any more.
    package var isOver: Bool { desired == 0 || (!lines.isEmpty && lines.allSatisfy { $0.state == .complete }) }

    /// Tasks that have failed, or done their work.
    package static func ended(_ tasks: [ClusterTask]) -> Set<String> {
        Set(tasks.filter { failures.contains($0.status.state) || $0.status.state == .complete }.map(\.id))
    }

    package static let failures: Set<TaskState> = [.failed, .rejected]

    private static func age(_ task: ClusterTask) -> (Timestamp, String) { (task.createdAt, task.id) }
}
