package import Model
import Platform

/// The history of a job. It stands in the service, so that every leader has it, and outlives the tasks.
extension Service {
    private enum Limits {
        /// Runs that are over and are remembered.
        static let history = 20
        static let messageBytes = 200
    }

    /// Whether the run was started by a user, beside the present one.
    func isRequested(_ number: UInt64) -> Bool {
        jobRuns?.contains { $0.number == number && $0.cause == .request && $0.state != .skipped } ?? false
    }

    /// Adds a run that begins. One that is not requested takes the place of the one before.
    package mutating func begin(_ run: JobRun) {
        var runs = jobRuns ?? []
        if run.cause != .request {
            for place in runs.indices where runs[place].state == .running && runs[place].cause != .request {
                runs[place].state = .stopped
                runs[place].endedAt = run.startedAt
                runs[place].message = "run \(run.number) replaced it"
            }
        }
        runs.insert(run, at: 0)
        jobRuns = Self.bounded(runs)
    }

    /// Notes runs that were due and did not begin. Those that follow each other for the same reason are one entry.
    ///
    /// - Parameter last: when the last of them was due.
    mutating func skip(from first: Timestamp, to last: Timestamp, times: Int, because reason: String) {
        var runs = jobRuns ?? []
        let number = jobStatus?.iteration.index ?? 0
        if let place = runs.firstIndex(where: { $0.state == .skipped && $0.number == number && $0.message == reason }) {
            runs[place].times = (runs[place].times ?? 1) + times
            runs[place].endedAt = last
        } else {
            var run = JobRun(number: number, cause: .schedule, state: .skipped, startedAt: first)
            run.message = reason
            run.times = times > 1 ? times : nil
            run.endedAt = times > 1 ? last : nil
            runs.insert(run, at: 0)
        }
        jobRuns = Self.bounded(runs)
    }

    /// Notes how a run ended, or that it goes on after all because there is more to do.
    ///
    /// - Parameter slots: its tasks.
    mutating func conclude(_ number: UInt64, isOver: Bool, _ slots: [Slot], at now: Timestamp) {
        guard let place = jobRuns?.firstIndex(where: { $0.number == number && $0.state != .skipped }),
            var run = jobRuns?[place], run.state != .stopped, run.isOver != isOver
        else { return }
        guard isOver else {
            (run.state, run.endedAt, run.attempts, run.message, run.taskID) = (.running, nil, nil, nil, nil)
            jobRuns?[place] = run
            return
        }
        // One on a lost node may have completed before its successor failed.
        let last = slots.compactMap { slot in slot.tasks.last { $0.status.state == .complete } ?? slot.newest }
        let failed = last.filter { $0.status.state != .complete }
        run.state = failed.isEmpty ? .complete : .failed
        run.endedAt = now
        run.attempts = Self.attempts(slots)
        let told = (failed.isEmpty ? last : failed).max { $0.status.timestamp < $1.status.timestamp }
        run.taskID = told?.id
        if !failed.isEmpty { run.message = told?.failure.map { String($0.prefix(Limits.messageBytes)) } }
        jobRuns?[place] = run
        jobRuns = Self.bounded(jobRuns ?? [])
    }

    /// Tasks that were begun, those included that are gone.
    static func attempts(_ slots: [Slot]) -> Int { slots.reduce(0) { $0 + ($1.newest?.attempt ?? 1) } }

    private static func bounded(_ runs: [JobRun]) -> [JobRun]? {
        var room = Limits.history
        return runs.filter { run in
            if !run.isOver { return true }
            room -= 1
            return room >= 0
        }
    }

    /// The service as a run has it that was started beside the present one: with its parameters, and what all of its tasks had so far.
    func seen(by run: JobRun, after tasks: [ClusterTask]) -> Service {
        var service = self
        service.jobStatus?.iteration = ObjectVersion(index: run.number)
        if let first = tasks.min(by: { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }) {
            service.spec.taskTemplate = first.spec
            service.specVersion = first.specVersion ?? specVersion
        } else {
            for (name, value) in (run.parameters ?? [:]).sorted(by: { $0.key < $1.key }) {
                service.spec.taskTemplate.containerSpec?.set(name, value)
            }
        }
        return service
    }
}

extension JobRun {
    /// The run with its attempts so far and its newest task.
    ///
    /// - Parameter tasks: those of the job.
    package func noting(_ tasks: [ClusterTask]) -> JobRun {
        let slots = Slot.group(tasks.filter { $0.jobIteration?.index == number })
        var run = self
        run.attempts = Service.attempts(slots)
        run.taskID = slots.compactMap(\.newest).max { $0.createdAt < $1.createdAt }?.id
        return run
    }
}

extension ContainerSpec {
    /// Gives a variable of the environment a value, in place of the one it has.
    mutating func set(_ name: String, _ value: String) {
        env = (env ?? []).filter { !$0.cut(byte: "=").before.hasSameBytes(as: name) } + ["\(name)=\(value)"]
    }
}

extension ClusterTask {
    /// Why it did not complete.
    fileprivate var failure: String? {
        if let error = status.error, !error.isEmpty { return error }
        if let code = status.containerStatus?.exitCode { return "exit status \(code)" }
        return status.message ?? status.state.rawValue
    }
}
