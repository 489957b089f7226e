import Model
import Planning
import Platform
import Store

/// Runs that users start and end.
extension ServiceRules {
    /// Runs of one job that may go on beside each other.
    private static let runsAtOnce = 100
    private static let keyBytes = 128

    /// The job with one more run, and the number of that. If a run in its history has the key, the job as it is and that run's number.
    ///
    /// - Throws: `Refusal` that names the parameter.
    func run(
        _ service: Service, with parameters: [String: String], key: String? = nil, at now: Timestamp
    ) throws -> (Service, UInt64) {
        var service = try job(service)
        if let key, let earlier = try Self.run(withKey: key, and: parameters, of: service) {
            return (service, earlier.number)
        }
        // Variables such as LD_PRELOAD decide what the container runs, so they need the same rights as a change of it.
        if !parameters.isEmpty { try ServiceReach(view: view, isStored: true).check(service.spec) }
        service = try limiting(service, after: service.spec, changesContainers: !parameters.isEmpty)
        // The label was checked when it was written.
        try JobParameters.check(parameters, against: try? service.spec.jobParameters())
        let going = service.jobRuns?.count { $0.cause == .request && !$0.isOver } ?? 0
        guard going < Self.runsAtOnce else {
            throw Refusal(.invalid, "\(going) runs of this job are still running. Wait until one has finished")
        }
        var status = service.jobStatus ?? JobStatus()
        let number = status.nextNumber
        status.lastNumber = number
        service.jobStatus = status
        var run = JobRun(number: number, cause: .request, startedAt: now)
        run.parameters = parameters.isEmpty ? nil : parameters
        run.key = key
        service.begin(run)
        return (service, number)
    }

    private static func run(withKey key: String, and parameters: [String: String], of job: Service) throws -> JobRun? {
        guard (1...keyBytes).contains(key.utf8.count), key.utf8.allSatisfy({ (0x21...0x7e).contains($0) }) else {
            throw Refusal(.invalid, "the key of a run must be 1 to \(keyBytes) ASCII characters without spaces")
        }
        guard let run = job.jobRuns?.first(where: { $0.key == key }) else { return nil }
        guard run.parameters ?? [:] == parameters else {
            throw Refusal(.invalid, "run \(run.number) has the key \(key) and other parameters. Use another key")
        }
        return run
    }

    /// The job without a run that was started beside the present one.
    func stop(_ number: UInt64, of service: Service, at now: Timestamp) throws -> Service {
        var service = try job(service)
        guard let place = service.jobRuns?.firstIndex(where: { $0.number == number && $0.state != .skipped }) else {
            throw Refusal(.notFound, "the job has no run \(number)")
        }
        guard service.jobRuns?[place].isOver == false else { throw Refusal(.invalid, "run \(number) is over") }
        guard service.jobRuns?[place].cause == .request else {
            throw Refusal(
                .unsupported,
                "run \(number) was not started with 'clusterctl job run'. Scale the job to 0, or remove it")
        }
        service.jobRuns?[place].state = .stopped
        service.jobRuns?[place].endedAt = now
        service.jobRuns?[place].message = "stopped by a user"
        return service
    }

    private func job(_ service: Service) throws -> Service {
        guard service.spec.isJob else {
            throw Refusal(.invalid, "\(service.spec.name ?? service.id) is not a job: its tasks run all the time")
        }
        return service
    }
}
