import HTTP
package import Model
package import Platform

/// Watches services until the tasks of each run, or until it is clear that they will not.
package struct ConvergenceWatch: Sendable {
    /// The state of one service after a reading.
    package enum Event: Sendable {
        case progress(Convergence)
        /// The service has nothing to run now, for this reason.
        case idle(String)
        case converged(Convergence, after: Duration, isFirstReading: Bool)
        /// Its canaries run, and wait to be promoted.
        case promotable(String)
    }

    /// The wait for one service.
    private struct Subject {
        let id: String
        /// Tasks that had ended at the first reading.
        var former: Set<String>?
        var last: (convergence: Convergence, since: Duration)?
    }

    private enum Verdict {
        case waiting
        case ended(Event)
        case failed(String)
    }

    /// How long a wait takes at most, unless its user says otherwise.
    package static let defaultTimeout: Duration = StackRelease.defaultTimeout
    /// Between two readings: quick at first, since a small service runs within a tenth of a second.
    private static let intervals = Backoff(from: .milliseconds(20), to: .milliseconds(250))
    /// The same where a reading takes long. A single one may have waited for an election.
    private static let longestRest: Duration = .seconds(5)
    /// How long the tasks are watched once all run: many a command fails after some seconds. As Docker's client does it
    /// (`service/progress` in docker/cli), unless the service has a monitor time of its own.
    private static let watchTime: Duration = .seconds(5)
    /// The most that a failure adds to that time. The next task is watched until it is older than the failed one became.
    private static let longestProbation: Duration = .seconds(60)
    /// How long tasks that fit on no node are waited for. An update has made room for them by then.
    private static let placementPatience: Duration = .seconds(30)

    private let engine: EngineClient
    private let clock: any TimeSource
    /// Nil for the default, which does not apply to jobs.
    private let timeout: Duration?
    /// The stack of all watched services, if they have one.
    package var stack: String?
    /// Whether the former settings are wanted.
    package var isRollback = false
    /// The number of the release that the services belong to. Failures are then worded by `FailureCause`.
    package var release: Int?
    /// Whether only the number of replicas is wanted, whichever version an update under way leaves.
    package var isScaling = false
    /// The names of the services for which running is not enough: their tasks must complete.
    package var mustComplete: Set<String> = []
    /// Whether the first failure ends the wait for all services.
    package var endsAtFailure = false
    /// Returns true for a failure that does not count.
    package var tolerates: @Sendable (Service, Failure) -> Bool = { _, _ in false }

    package init(_ engine: EngineClient, clock: any TimeSource, timeout: Duration?) {
        self.engine = engine
        self.clock = clock
        self.timeout = timeout
    }

    /// Watches the services with these IDs, and reports each reading of each to `observe`.
    ///
    /// - Returns: a failure for each service whose tasks do not run, in the order in which that became clear.
    package func run(_ ids: [String], observe: (ServiceReading, Event) async -> Void = { _, _ in }) async throws
        -> [Failure]
    {
        let start = clock.monotonic
        var (waiting, failures, intervals) = (ids.map { Subject(id: $0) }, [Failure](), Self.intervals)
        var settled: [Subject] = []
        while !waiting.isEmpty {
            let asked = clock.monotonic
            let readings: [String: ServiceReading]
            do {
                readings = try await ServiceReading.load(waiting.map(\.id), of: stack, engine)
            } catch let error as EngineError where error.isWithoutLeader && !isOver(since: start) {
                // The change is made, and the next leader goes on with it.
                try await clock.pause(for: Self.intervals.pauses.upperBound)
                continue
            }
            let readingTime = clock.monotonic - asked
            var rest: [Subject] = []
            for var subject in waiting {
                guard let reading = readings[subject.id] else {
                    failures.append(Failure("the service \(subject.id) was removed in the meantime"))
                    continue
                }
                if let reason = reading.service.reasonToWait {
                    await observe(reading, .idle(reason))
                    continue
                }
                let isFirstReading = subject.former == nil
                subject.former = subject.former ?? Convergence.ended(reading.tasks)
                let convergence = reading.convergence(former: subject.former ?? [])
                if subject.last?.convergence != convergence { subject.last = (convergence, clock.monotonic) }
                await observe(reading, .progress(convergence))
                switch judge(
                    reading.service, convergence, since: subject.last?.since ?? start, start: start, isFirstReading)
                {
                case .waiting: rest.append(subject)
                case .ended(let event):
                    await observe(reading, event)
                    if case .converged = event { settled.append(subject) }
                case .failed(let what):
                    let failure = await failure(of: reading, convergence, what)
                    if tolerates(reading.service, failure) { continue }
                    failures.append(failure)
                    if endsAtFailure { return failures }
                }
            }
            waiting = rest
            if waiting.isEmpty, failures.isEmpty, !isOver(since: start) {
                waiting = await relapsed(among: settled.filter { readings[$0.id] == nil })
                settled.removeAll { subject in waiting.contains { $0.id == subject.id } }
            }
            if !waiting.isEmpty { try await clock.pause(for: Self.pause(after: readingTime, intervals.next())) }
        }
        return failures
    }

    private func failure(of reading: ServiceReading, _ convergence: Convergence, _ what: String) async -> Failure {
        guard let release else {
            // The failures of a stack may be many, so the first line of each has its reason.
            let waiting = convergence.lines.first { !$0.isDone && !$0.reason.isEmpty }
            let reason = stack != nil && convergence.verdict == .converging ? waiting.map { ": \($0.reason)" } : nil
            return await ConvergenceFailure.make(
                reading.service, convergence, what + (reason ?? ""), isRollback: isRollback, engine)
        }
        var failure = ConvergenceFailure.make(
            reading.service, convergence, what, isRollback: isRollback, releaseOf: release > 1 ? stack : nil)
        failure.message = await FailureCause.message(reading, convergence, symptom: what, engine)
        return failure
    }

    /// The services that had converged, and in which a task has failed while others were waited for.
    private func relapsed(among settled: [Subject]) async -> [Subject] {
        guard !settled.isEmpty, let readings = try? await ServiceReading.load(settled.map(\.id), of: stack, engine)
        else {
            return []
        }
        let failures = { (convergence: Convergence?) in convergence?.lines.reduce(0) { $0 + $1.failures } ?? 0 }
        return settled.filter {
            failures(readings[$0.id]?.convergence(former: $0.former ?? [])) > failures($0.last?.convergence)
        }
    }

    private func isOver(since start: Duration) -> Bool { clock.monotonic - start >= timeout ?? Self.defaultTimeout }

    /// - Parameter since: when the tasks last changed.
    private func judge(
        _ service: Service, _ convergence: Convergence, since: Duration, start: Duration, _ isFirstReading: Bool
    ) -> Verdict {
        let unchanged = clock.monotonic - since
        let awaitsEnd = mustComplete.contains(service.name ?? "")
        switch convergence.verdict {
        case .converged where !isRollback && !isScaling && service.updateStatus?.state == "rollback_completed":
            let cause = service.updateStatus?.message?.cut(bytes: ": ").after.map { " (\($0))" } ?? ""
            return .failed("was rolled back: new tasks failed\(cause), and the previous settings are in use again")
        case .converged where awaitsEnd && !convergence.isOver: break
        case .converged:
            // With a timeout below the watch time, the state at its end counts.
            let probation = min(max(convergence.longestFailedRun ?? .zero, .zero), Self.longestProbation)
            guard convergence.isOver || unchanged >= Self.watchTime(for: service) + probation || isOver(since: start)
            else { return .waiting }
            return .ended(.converged(convergence, after: since - start, isFirstReading: isFirstReading))
        case .promotable(let text):
            if isScaling, service.serviceStatus?.runningTasks != service.serviceStatus?.desiredTasks { break }
            return .ended(.promotable(text))
        case .stuck where isScaling && service.isPaused && service.spec.mode?.replicated?.replicas == 0:
            // An earlier update stays paused, but no task has to start.
            return .ended(.converged(convergence, after: since - start, isFirstReading: isFirstReading))
        case .stuck(let why): return .failed("failed\(service.hasTimedOut ? "" : " to start"): \(why)")
        case .converging:
            if convergence.isWaitingForNodes, unchanged >= Self.placementPatience {
                return .failed("cannot be scheduled")
            }
        }
        // A job takes as long as its work does.
        guard isOver(since: start), !service.spec.isJob || timeout != nil else { return .waiting }
        let limit = DurationText.human(timeout ?? Self.defaultTimeout).firstLowercased
        return .failed("is not \(service.spec.isJob || awaitsEnd ? "complete" : "running") after \(limit)")
    }

    /// How long the managers are left alone after a reading. Thousands of tasks take them a while to tell of, and they have other work
    /// to do.
    package static func pause(after reading: Duration, _ interval: Duration) -> Duration {
        max(interval, min(reading * 5, longestRest))
    }

    /// The managers have watched the tasks of an update that they call completed.
    static func watchTime(for service: Service) -> Duration {
        if service.updateStatus?.state == "completed" { return .zero }
        let monitor = service.spec.updateConfig?.monitor ?? 0
        return monitor > 0 ? .nanoseconds(monitor) : watchTime
    }
}
