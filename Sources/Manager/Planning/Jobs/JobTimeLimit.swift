package import Model
import Platform
import Store

/// Ends the runs of a job that take longer than the label `martlet.job.timeout` allows. The time includes all attempts of a run.
package enum JobTimeLimit {
    /// - Throws: `Refusal` if a service that is no job has the label.
    package static func check(_ spec: ServiceSpec) throws(Refusal) {
        guard spec.labels?[Label.jobTimeout.name] != nil, !spec.isJob else { return }
        throw Refusal(.invalid, "the label \(Label.jobTimeout) needs a job. \(spec.jobModeAdvice)")
    }

    /// Fails the runs that have reached the limit, and stops their tasks.
    ///
    /// - Returns: the job as it is then.
    static func plan(_ given: Service, _ draft: inout Draft) -> Service {
        guard let limit = limit(of: given.spec), var runs = given.jobRuns else { return given }
        var service = given
        let tasks = draft.snapshot.tasks(ofService: service.id)
        for (place, run) in runs.enumerated() where !run.isOver {
            guard run.startedAt + limit <= draft.now else {
                draft.wake(service.id, at: run.startedAt + limit)
                continue
            }
            runs[place] = run.noting(tasks)
            runs[place].state = .failed
            runs[place].endedAt = draft.now
            runs[place].message = "it has reached its time limit of \(given.spec.labels?[Label.jobTimeout.name] ?? "")"
            if run.cause != .request { service.jobStatus?.timedOutRun = run.number }
            for task in tasks where task.jobIteration?.index == run.number { draft.desire(.shutdown, of: task) }
        }
        service.jobRuns = runs
        if runs != given.jobRuns { draft.put(service) }
        return service
    }

    private static func limit(of spec: ServiceSpec) -> Duration? {
        Label.jobTimeout.value(in: spec.labels).flatMap(Quantity.nanoseconds).map { .nanoseconds($0) }
    }
}
