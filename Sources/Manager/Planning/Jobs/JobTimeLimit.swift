package import Model
import Platform
import Store

/// Ends the runs of a job that take longer than the label `martlet.job.timeout` allows. The time includes all attempts of a run.
package enum JobTimeLimit {
    package static let label = "martlet.job.timeout"

    /// - Throws: `Refusal` if the label is wrong.
    package static func check(_ spec: ServiceSpec) throws(Refusal) {
        guard let text = spec.labels?[label] else { return }
        guard spec.isJob else { throw Refusal(.invalid, "the label \(label) needs a job. \(spec.jobModeAdvice)") }
        guard limit(of: spec) != nil else {
            throw Refusal(
                .invalid, "the label \(label) must be a duration of at least 1s, such as 30m, not '\(text.prefix(60))'")
        }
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
            runs[place].message = "it has reached its time limit of \(given.spec.labels?[label] ?? "")"
            if run.cause != .request { service.jobStatus?.timedOutRun = run.number }
            for task in tasks where task.jobIteration?.index == run.number { draft.desire(.shutdown, of: task) }
        }
        service.jobRuns = runs
        if runs != given.jobRuns { draft.put(service) }
        return service
    }

    private static func limit(of spec: ServiceSpec) -> Duration? {
        spec.labels?[label].flatMap(Quantity.nanoseconds).map { .nanoseconds($0) }.flatMap {
            $0 >= .seconds(1) ? $0 : nil
        }
    }
}
