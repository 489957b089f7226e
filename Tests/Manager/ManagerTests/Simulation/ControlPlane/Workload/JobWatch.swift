import Model
import Platform
import Store

@testable import Planning

/// Checks the runs of jobs: each does its work once and completely, and a schedule begins one run for each of its times.
struct JobWatch {
    private struct Run: Hashable {
        let serviceID: String
        let number: UInt64
    }

    /// How long a plan that did not know of a completion may be on its way.
    private static let delay: Duration = .seconds(10)

    private unowned let simulation: ControlPlaneSimulation
    /// The slots in which a task has completed, and since when the planners must know that. Tasks may be deleted later.
    private var completions: [Run: [SlotKey: Duration]] = [:]
    /// The minute of each job's last scheduled run.
    private var minutes: [String: Int64] = [:]

    init(_ simulation: ControlPlaneSimulation) { self.simulation = simulation }

    mutating func check(_ before: Snapshot, _ after: Snapshot) {
        for job in after.all(Service.self) where job.spec.isJob {
            for task in after.tasks(ofService: job.id) { check(task, was: before.get(ClusterTask.self, task.id)) }
            guard let former = before.get(Service.self, job.id), former.version != job.version else { continue }
            for run in job.jobRuns ?? [] where run.state != .skipped && run.state != former.run(run.number)?.state {
                checkResult(of: run, in: job)
            }
            if job.spec.isScheduled { checkSchedule(of: job, was: former, before) }
        }
    }

    private mutating func check(_ task: ClusterTask, was former: ClusterTask?) {
        guard let key = Slot.key(of: task), let number = task.jobIteration?.index else { return }
        let run = Run(serviceID: task.serviceID, number: number)
        let completion = completions[run]?[key]
        if former == nil, let completion, completion <= simulation.elapsed {
            simulation.fail("\(task.id) repeats what has completed in run \(number) of \(task.serviceID)")
        }
        guard task.status.state == .complete, completion == nil else { return }
        // The successor of a task that was given up may be planned already.
        let wasWanted = former.map { $0.desiredState <= .running } ?? true
        completions[run, default: [:]][key] = simulation.elapsed + (wasWanted ? .zero : Self.delay)
    }

    private func checkResult(of run: JobRun, in job: Service) {
        guard let total = job.spec.completions?.total else {
            if run.state == .complete { simulation.reach(.globalRunCompleted) }
            return
        }
        // The restart policy tries again without a limit.
        if run.state == .failed { simulation.fail("run \(run.number) of \(job.id) has failed: \(run.message ?? "")") }
        guard run.state == .complete else { return }
        simulation.reach(run.cause == .request ? .requestedRunCompleted : .replicatedRunCompleted)
        let completed = completedSlots(of: job, run: run.number).compactMap(\.number).sorted()
        if !Set(completed).isSuperset(of: 1...total) {
            simulation.fail("run \(run.number) of \(job.id) is complete with the slots \(completed) of \(total)")
        }
    }

    func completedSlots(of job: Service, run number: UInt64) -> [SlotKey] {
        completions[Run(serviceID: job.id, number: number)].map { Array($0.keys) } ?? []
    }

    // MARK: Schedules

    private mutating func checkSchedule(of job: Service, was former: Service, _ before: Snapshot) {
        guard let status = job.jobStatus, let old = former.jobStatus else { return }
        // After a leader whose clock was more than an hour ahead, the schedule begins anew.
        if let until = status.dueUntil, (old.dueUntil ?? until) - until > .seconds(3_600) { minutes[job.id] = nil }
        let previous = job.run(old.iteration.index)
        if status.skippedAt != nil, status.skippedAt != old.skippedAt {
            simulation.reach(.scheduledRunSkipped)
            if job.spec.replacesRuns || previous?.state != .running {
                simulation.fail("\(job.id) has skipped a run without a reason")
            }
        }
        guard status.iteration != old.iteration, let run = job.run(status.iteration.index), run.cause == .schedule
        else { return }
        simulation.reach(.scheduledRunBegan)
        let minute = run.startedAt.seconds / 60
        if let last = minutes.updateValue(minute, forKey: job.id), minute <= last {
            simulation.fail("run \(run.number) of \(job.id) is for a time that has had its run")
        }
        guard previous?.state == .stopped else { return }
        if job.spec.replacesRuns { return simulation.reach(.scheduledRunReplaced) }
        // A global job does not wait for nodes that are down.
        let goesOn = before.tasks(ofService: job.id).contains { task in
            task.desiredState <= .running && !task.status.state.isTerminal
                && !simulation.containers.lost.contains(task.id)
        }
        if goesOn || !job.spec.isGlobal {
            simulation.fail("run \(run.number) of \(job.id) has stopped the one before, and should have been skipped")
        }
    }
}

extension Service {
    /// The entry of a job's history for a run that has begun.
    func run(_ number: UInt64) -> JobRun? { jobRuns?.first { $0.number == number && $0.state != .skipped } }
}
