import Model
import Platform
import Store

@testable import Planning

/// What a cluster without faults must come to.
extension ControlPlaneSimulation {
    /// Runs until `problem` returns nil, and fails with what it says if that takes too long. Users promote canaries meanwhile.
    func wait(atMost limit: Duration, for problem: () -> String?) throws {
        let deadline = elapsed + limit
        while problem() != nil, elapsed < deadline {
            promoteCanaries()
            try run(for: .seconds(1))
        }
        if let problem = problem() { fail(problem) }
        try run(for: .zero)
    }

    /// How many tasks of a service should run while so many nodes work.
    func wantedTasks(of service: Service, nodes count: Int) -> Int {
        let replicas = service.spec.replicas.map(Int.init) ?? count
        switch WorkloadService(service) {
        case .job, .globalJob, .skippingJob, .replacingJob, .initTask: return 0
        case .sidecar: return self.service(.main).map { wantedTasks(of: $0, nodes: count) } ?? 0
        case .low:
            let taken = self.service(.high).map { wantedTasks(of: $0, nodes: count) } ?? 0
            return min(replicas, count * WorkloadKind.reservingTasksPerNode - taken)
        default: return replicas
        }
    }

    /// Between what the services ask for and what there is; nil for none.
    ///
    /// - Parameter withJobs: whether jobs must have ended, so that nothing else runs.
    func difference(withJobs: Bool = true) -> String? {
        if let difference = dataDifference() { return difference }
        let snapshot = state.snapshot
        var wanted: Set<String> = []
        for service in snapshot.all(Service.self) where !service.spec.isJob {
            let tasks = snapshot.tasks(ofService: service.id).filter {
                $0.status.state == .running && $0.desiredState == .running
            }
            wanted.formUnion(tasks.map(\.id))
            if let difference = difference(of: service, running: tasks, snapshot) { return difference }
        }
        guard withJobs else { return nil }
        for job in snapshot.all(Service.self) where job.spec.isJob {
            if let difference = difference(ofJob: job) { return difference }
        }
        let others = wanted.symmetricDifference(containers.running.keys)
        if !others.isEmpty { return "these containers run, or should: \(others.sorted().joined(separator: " "))" }
        let left = snapshot.all(ClusterTask.self).filter { task in
            let waitsForRoom = task.serviceName == WorkloadService.low.rawValue && task.status.state == .pending
            return !task.status.state.isTerminal && !wanted.contains(task.id) && !waitsForRoom
        }
        return left.isEmpty ? nil : "these tasks do not end: \(left.map(\.id).joined(separator: " "))"
    }

    private func difference(of service: Service, running tasks: [ClusterTask], _ snapshot: Snapshot) -> String? {
        let number = wantedTasks(of: service, nodes: nodes.count)
        guard tasks.count == number else {
            let update = service.updateStatus?.state ?? "no update"
            return "\(tasks.count) tasks of \(service.id) run, not \(number) (\(update))"
        }
        for task in tasks where TaskFactory.isDirty(task, in: service, snapshot) { return "\(task.id) was not updated" }
        for task in tasks where !service.serves(task) { return "\(task.id) gets no requests" }
        if UpdateState.isUnderWay(service.updateStatus?.state) { return "the update of \(service.id) does not end" }
        if service.spec.hasLeaderCheck { return leaders.difference(of: service, running: tasks) }
        guard service.spec.group != nil else { return nil }
        let mains = Set(tasks.compactMap(\.mainTask?.id)).filter {
            snapshot.get(ClusterTask.self, $0)?.isServing == true
        }
        return mains.count == number ? nil : "\(number) tasks of \(service.id) run beside \(mains.count) main tasks"
    }

    private func difference(ofJob job: Service) -> String? {
        if let run = job.jobRuns?.first(where: { !$0.isOver }) { return "run \(run.number) of \(job.id) does not end" }
        let number = job.jobStatus?.iteration.index ?? 0
        // The history has lost a run that 20 others have followed.
        if let run = job.run(number), run.state != .complete { return "run \(number) of \(job.id) is \(run.state)" }
        let slots = job.spec.completions.map { (1...$0.total).map(SlotKey.number) } ?? nodes.map { .node($0.id) }
        let missing = Set(slots).subtracting(jobs.completedSlots(of: job, run: number))
        return missing.isEmpty ? nil : "run \(number) of \(job.id) has not completed in \(missing.sorted())"
    }
}
