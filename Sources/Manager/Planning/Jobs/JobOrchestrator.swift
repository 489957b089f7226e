import Model
import Store

/// Brings the runs of a job to their end: each a number of tasks that complete, or one on every node that fits.
///
/// What completed stays in its slot, so that it is never done again, whatever becomes of its container. The present run stops the one
/// before, whose results stay as history. Runs that users start go on beside it, in slots of their own.
enum JobOrchestrator {
    static func plan(_ given: Service, _ draft: inout Draft) {
        let service = JobTimeLimit.plan(given, &draft)
        defer {
            // A run that has begun in this round needs its wake.
            if let current = draft.snapshot.get(Service.self, service.id) { _ = JobTimeLimit.plan(current, &draft) }
            noteStoppedRuns(of: service.id, &draft)
        }
        planRequestedRuns(service, &draft)
        // The present run first: between two of its tasks, the timetable would take it for ended.
        let hasBegun = service.jobStatus.map { $0.iteration.index > 0 || $0.lastExecution != nil } ?? false
        if service.spec.runsWhenDeployed || hasBegun { planPresentRun(service, &draft) }
        guard service.spec.isScheduled, let current = draft.snapshot.get(Service.self, service.id),
            let next = JobTimetable.plan(current, &draft),
            next.jobStatus?.iteration != current.jobStatus?.iteration
        else { return }
        planPresentRun(next, &draft)
    }

    private static func planRequestedRuns(_ service: Service, _ draft: inout Draft) {
        let runs = (service.jobRuns ?? []).filter { $0.cause == .request && !$0.isOver }
        let tasks = draft.snapshot.tasks(ofService: service.id).filter { $0.runsBeside == true }
        if runs.isEmpty, tasks.isEmpty { return }
        let going = Set(runs.map(\.number))
        for task in tasks where !going.contains(task.jobIteration?.index ?? 0) { draft.desire(.shutdown, of: task) }
        let byRun = Dictionary(grouping: tasks) { $0.jobIteration?.index ?? 0 }
        for run in runs {
            let tasks = byRun[run.number] ?? []
            planRun(service.seen(by: run, after: tasks), tasks, &draft)
        }
    }

    private static func planPresentRun(_ service: Service, _ draft: inout Draft) {
        guard !service.hasTimedOut else { return }
        planRun(service, draft.snapshot.tasks(ofService: service.id).filter { $0.runsBeside != true }, &draft)
    }

    private static func planRun(_ service: Service, _ tasks: [ClusterTask], _ draft: inout Draft) {
        let slots = Slot.group(tasks).map { Place($0, in: service) }
        for task in slots.flatMap(\.former) { draft.desire(.shutdown, of: task) }
        for task in slots.flatMap(\.needless) { draft.desire(.remove, of: task) }
        if let (total, atOnce) = service.spec.completions {
            planReplicated(service, slots, total: total, atOnce: atOnce, &draft)
        } else {
            planGlobal(service, slots, &draft)
        }
        conclude(service, &draft)
    }

    /// Notes in the job's history whether the run is over.
    private static func conclude(_ service: Service, _ draft: inout Draft) {
        guard let number = service.jobStatus?.iteration.index,
            var current = draft.snapshot.get(Service.self, service.id)
        else { return }
        let isBeside = current.isRequested(number)
        // Slots that were given up keep their ended tasks, which say nothing about the result.
        let total = service.spec.completions?.total ?? .max
        let slots = Slot.group(
            draft.snapshot.tasks(ofService: service.id).filter {
                $0.jobIteration?.index == number && ($0.runsBeside == true) == isBeside && $0.slot ?? 0 <= total
            })
        let isOver = !slots.contains(where: \.hasActive) && slots.count >= service.spec.completions?.total ?? 1
        current.conclude(number, isOver: isOver, slots, at: draft.now)
        if current.jobRuns != draft.snapshot.get(Service.self, service.id)?.jobRuns { draft.put(current) }
    }

    /// Notes the tasks of runs that a user or the next run has stopped, before they are deleted.
    private static func noteStoppedRuns(of serviceID: String, _ draft: inout Draft) {
        guard var service = draft.snapshot.get(Service.self, serviceID), let runs = service.jobRuns else { return }
        // Runs that were stopped before they had a task stay among these.
        let open = Set(runs.filter { $0.state == .stopped && $0.taskID == nil }.map(\.number))
        guard !open.isEmpty else { return }
        let tasks = draft.tasks(of: serviceID) { task in task.jobIteration.map { open.contains($0.index) } ?? false }
        let noted = runs.map { run in
            guard run.state == .stopped, run.taskID == nil else { return run }
            let noted = run.noting(tasks)
            return noted.taskID == nil ? run : noted
        }
        guard noted != runs else { return }
        service.jobRuns = noted
        draft.put(service)
    }

    /// One slot, seen from the present run.
    private struct Place {
        let slot: Slot
        /// Active tasks of earlier runs.
        let former: [ClusterTask]
        /// Successors that wait for a task which has completed after all, while it was being stopped.
        let needless: [ClusterTask]
        let isActive: Bool
        /// Whether its work is done, or given up.
        let isSettled: Bool

        init(_ slot: Slot, in service: Service) {
            self.slot = slot
            let present = slot.tasks.filter { $0.jobIteration == service.jobStatus?.iteration }
            former = slot.active.filter { $0.jobIteration != service.jobStatus?.iteration }
            let isComplete = present.contains { $0.status.state == .complete }
            needless = isComplete ? present.filter { $0.desiredState == .ready } : []
            isActive = present.contains { $0.desiredState == .running || $0.desiredState == .ready && !isComplete }
            isSettled =
                isComplete
                || !isActive && present.last.map { !RestartPolicy.wantsReplacement(of: $0, in: service) } ?? false
        }
    }

    private static func planReplicated(
        _ service: Service, _ places: [Place], total: Int, atOnce: Int, _ draft: inout Draft
    ) {
        for place in places where place.isActive && (place.slot.number ?? 0) > total {
            for task in place.slot.active { draft.desire(.remove, of: task) }
        }
        let wanted = places.filter { ($0.slot.number ?? 0) <= total }
        let known = Dictionary(wanted.compactMap { place in place.slot.number.map { ($0, place) } }) { first, _ in first
        }
        var room = atOnce - wanted.count { $0.isActive }
        var number = 1
        while room > 0, number <= total {
            defer { number += 1 }
            if let place = known[number], place.isActive || place.isSettled { continue }
            begin(service, after: known[number]?.slot.newest, number: number, nodeID: nil, &draft)
            room -= 1
        }
    }

    private static func planGlobal(_ service: Service, _ places: [Place], _ draft: inout Draft) {
        let known = Dictionary(places.compactMap { place in place.slot.nodeID.map { ($0, place) } }) { first, _ in first
        }
        for node in draft.snapshot.all(Node.self) where node.status.state == .ready && node.isActive {
            if let place = known[node.id], place.isActive || place.isSettled { continue }
            guard service.fits(on: node) else { continue }
            begin(service, after: known[node.id]?.slot.newest, number: nil, nodeID: node.id, &draft)
        }
    }

    private static func begin(
        _ service: Service, after previous: ClusterTask?, number: Int?, nodeID: String?, _ draft: inout Draft
    ) {
        guard service.isRestored != true || service.isRequested(service.jobStatus?.iteration.index ?? 0) else { return }
        noteExecution(of: service, &draft)
        if let previous, previous.jobIteration == service.jobStatus?.iteration {
            return RestartSupervisor.replace(previous, in: service, &draft)
        }
        draft.put(TaskFactory.make(for: service, slot: number, nodeID: nodeID, after: previous, &draft))
    }

    private static func noteExecution(of service: Service, _ draft: inout Draft) {
        guard let number = service.jobStatus?.iteration.index,
            var current = draft.snapshot.get(Service.self, service.id), let status = current.jobStatus,
            status.iteration.index == number, status.lastExecution == nil
        else { return }
        current.jobStatus?.lastExecution = draft.now
        if current.jobRuns?.contains(where: { $0.number == number && $0.state != .skipped }) != true {
            current.begin(JobRun(number: number, cause: .deploy, startedAt: draft.now))
        }
        draft.put(current)
    }
}
