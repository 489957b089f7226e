import Compose
import HTTP
import Model
import Platform
import Routes

/// Waits until a service is as wanted, showing what happens meanwhile.
enum ConvergenceWait {
    /// Between two readings: quick at first, since a small service stands within a tenth of a second.
    private static let firstInterval: Duration = .milliseconds(20)
    private static let longestInterval: Duration = .milliseconds(250)
    /// The same where a reading takes long. A single one may have waited for an election.
    private static let longestRest: Duration = .seconds(5)
    /// How long the tasks are watched once all run: many a command fails after some seconds. As Docker's client does it
    /// (`service/progress` in docker/cli), unless the service has a monitor time of its own.
    private static let watchTime: Duration = .seconds(5)
    /// How long tasks that fit on no node are waited for: what makes room within an update does so by then.
    private static let placementPatience: Duration = .seconds(30)

    static let options: [Syntax.Option] = [
        .flag("detach", short: "d", "Do not wait for the tasks to run"),
        .value("timeout", "DURATION", "How long to wait (default 5m)"),
        .flag("quiet", short: "q", "Do not show progress"),
    ]

    /// Waits for several services at once; the first failure is thrown when all have an end.
    ///
    /// - Parameter isScaling: whether only the number of replicas is wanted, whichever version an update under way leaves.
    static func run(_ ids: [String], _ arguments: Arguments, in session: Session, isScaling: Bool = false) async throws
    {
        let progress = arguments.flag("quiet") ? nil : session.console.progress().map { JointProgress($0) }
        let results = await withTaskGroup(of: (Int, (any Error)?).self) { group in
            for (index, id) in ids.enumerated() {
                group.addTask {
                    do {
                        try await run(id, arguments, in: session, isScaling: isScaling, progress: progress?.part(index))
                        return (index, nil)
                    } catch { return (index, error) }
                }
            }
            return await group.reduce(into: []) { $0.append($1) }
        }
        let failures = results.sorted { $0.0 < $1.0 }.compactMap(\.1)
        for failure in failures.dropFirst() { session.console.warn(Terminal.harmlessLines("\(failure)")) }
        if let first = failures.first { throw first }
    }

    /// - Parameters:
    ///   - isRollback: whether the former settings are what is wanted.
    ///   - before: the service before the change, to see whether a job runs again.
    /// - Throws: `Failure` that says why tasks do not run, when it is clear that they will not or the time is over.
    static func run(
        _ id: String, _ arguments: Arguments, in session: Session, isRollback: Bool = false, before: Service? = nil
    ) async throws {
        let progress = arguments.flag("quiet") ? nil : session.console.progress()
        try await run(
            id, arguments, in: session, isRollback: isRollback, before: before,
            progress: progress.map { progress in .init(show: progress.show, finish: progress.finish) })
    }

    private static func run(
        _ id: String, _ arguments: Arguments, in session: Session, isRollback: Bool = false,
        isScaling: Bool = false, before: Service? = nil, progress: JointProgress.Part?
    ) async throws {
        guard !arguments.flag("detach") else { return }
        let timeout = Duration.nanoseconds(try arguments.nanoseconds("timeout") ?? 300_000_000_000)
        let clock = ContinuousClock()
        let start = clock.now
        let show = session.console.isInteractive ? ConvergenceView.screen : ConvergenceView.plain
        var interval = firstInterval
        var former: Set<String>?
        var last: (convergence: Convergence, since: ContinuousClock.Instant)?
        while true {
            let asked = clock.now
            let answer: (Service, [ClusterTask], [String: String])
            do {
                answer = try await read(id, session)
            } catch let error as EngineError where error.isWithoutLeader && clock.now - start < timeout {
                // The change is made, and the next leader goes on with it.
                try await Task.sleep(for: longestInterval)
                continue
            }
            let (service, tasks, nodes) = answer
            let reading = clock.now - asked
            if let reason = service.reasonToWait {
                progress?.finish()
                if !arguments.flag("quiet") { session.console.line(reason) }
                return
            }
            let isFirstReading = former == nil
            former = former ?? Convergence.ended(tasks)
            let convergence = Convergence(service: service, tasks: tasks, nodes: nodes, former: former ?? [])
            progress?.show(show(convergence))
            if last?.convergence != convergence { last = (convergence, clock.now) }
            let since = last?.since ?? clock.now
            var failure: String?
            switch convergence.verdict {
            case .converged where !isRollback && !isScaling && service.updateStatus?.state == "rollback_completed":
                failure = "was rolled back: new tasks failed, and the previous settings are in use again"
            case .converged:
                // Whoever gives less time than that is content with what holds at its end.
                guard convergence.isOver || clock.now - since >= watchTime(for: service) || clock.now - start >= timeout
                else { break }
                progress?.finish()
                if !arguments.flag("quiet") {
                    session.console.line(success(service, in: since - start, before: isFirstReading ? before : nil))
                }
                if let note = await noteOfNodesBehind(service, convergence, session) { session.console.warn(note) }
                for warning in service.portWarnings(nodes: nodes) { session.console.warn("Warning: \(warning)") }
                if RouteSet.mayBeIn(service.spec) {
                    await session.reportRoutes(of: service, isQuiet: arguments.flag("quiet") || isScaling)
                }
                return
            case .promotable(let text):
                if isScaling, service.serviceStatus?.runningTasks != service.serviceStatus?.desiredTasks { break }
                progress?.finish()
                session.console.line("\(service.name ?? id) waits for its canaries to be promoted: \(text)")
                return
            case .stuck(let why): failure = "failed to start: \(why)"
            case .converging:
                if convergence.isWaitingForNodes, clock.now - since >= placementPatience {
                    failure = "cannot be scheduled"
                }
            }
            // A job takes as long as its work does.
            if clock.now - start >= timeout, !service.spec.isJob || arguments.value("timeout") != nil {
                let missing = service.spec.isJob ? "is not complete" : "is not running"
                failure = failure ?? "\(missing) after \(DurationText.human(timeout).firstLowercased)"
            }
            if let failure {
                throw await Self.failure(service, convergence, failure, isRollback: isRollback, session)
            }
            try await Task.sleep(for: pause(after: reading, interval))
            interval = min(interval * 2, longestInterval)
        }
    }

    /// The last line of a wait that ends well.
    ///
    /// - Parameter before: the service before the change, if there was nothing to wait for.
    static func success(_ service: Service, in time: Duration, before: Service?) -> String {
        let name = service.name ?? service.id
        guard service.spec.isJob else { return "\(name) converged in \(DurationText.seconds(time))" }
        guard let before, before.jobStatus?.iteration == service.jobStatus?.iteration,
            before.spec.mode == service.spec.mode
        else { return "\(name) completed in \(DurationText.seconds(time))" }
        return
            "\(name) completed earlier and did not run again. Run 'clusterctl service update \(name) --force' to repeat it"
    }

    /// How long the managers are left alone after a reading. Thousands of tasks take them a while to tell of, and they have other work
    /// to do.
    static func pause(after reading: Duration, _ interval: Duration) -> Duration {
        max(interval, min(reading * 5, longestRest))
    }

    /// The managers have watched the tasks of an update that they call completed.
    static func watchTime(for service: Service) -> Duration {
        if service.updateStatus?.state == "completed" { return .zero }
        let monitor = service.spec.updateConfig?.monitor ?? 0
        return monitor > 0 ? .nanoseconds(monitor) : watchTime
    }

    /// The service, the tasks of its present specification, and the nodes' names by their IDs.
    static func read(_ id: String, _ session: Session) async throws -> (
        Service, [ClusterTask], [String: String]
    ) {
        // Tasks first: before the managers have begun an update, none of the new settings are there.
        var tasks = try await session.engine.fetch(
            [ClusterTask].self, ["tasks"], query: [Engine.filters(["service": [id], "_up-to-date": ["true"]])])
        let services = try await session.engine.fetch(
            [Service].self, ["services"], query: [("status", "true"), Engine.filters(["id": [id]])])
        guard let service = services.first(where: { $0.id == id }) else {
            throw Failure("the service \(id) was removed in the meantime")
        }
        // A job's are counted from 0 here.
        for place in tasks.indices where tasks[place].jobIteration != nil {
            tasks[place].slot = tasks[place].slot.map { $0 + 1 }
        }
        return (service, tasks, try await session.nodeNames())
    }

    /// The failure in words, with the last lines that a task of the first place that failed wrote.
    private static func failure(
        _ service: Service, _ convergence: Convergence, _ what: String, isRollback: Bool, _ session: Session
    ) async -> Failure {
        var failure = failure(
            service, convergence, what,
            serving: await formerReplicas(of: service, besides: convergence, session)
                .count { $0.status.state == .running },
            isRollback: isRollback)
        // Managers of the first release explain nothing.
        if convergence.isGlobal, convergence.lines.isEmpty,
            let report = try? await session.engine.fetch(PlacementReport.self, ["cluster", "explain", service.id])
        {
            failure.message += objections(report)
        }
        if !isRollback, service.updateStatus?.state == "rollback_completed", convergence.verdict == .converged {
            failure.message += await causeOfRollback(of: service, session)
        }
        failure.message += await LastWords.of(convergence, session)
        return failure
    }

    /// A line about the last failed task of the version that was taken back; empty if the managers have none.
    private static func causeOfRollback(of service: Service, _ session: Session) async -> String {
        let filters = Engine.filters(["service": [service.id], "_up-to-date": ["false"]])
        let tasks = (try? await session.engine.fetch([ClusterTask].self, ["tasks"], query: [filters])) ?? []
        let failed = tasks.filter { Convergence.failures.contains($0.status.state) }
        guard let task = failed.max(by: { $0.createdAt < $1.createdAt }) else { return "" }
        return "\nThe new task \(task.id.shortened) failed: \(task.trouble)"
    }

    /// Why no node takes a global service; empty if one does.
    static func objections(_ report: PlacementReport) -> String {
        guard !report.nodes.isEmpty, report.nodes.allSatisfy({ $0.rank == nil }) else { return "" }
        let shown = report.nodes.prefix(10)
        let lines = shown.map { "\n  " + Terminal.harmless("\($0.node): \($0.reasons.joined(separator: "; "))") }
        let rest = report.nodes.count - shown.count
        return "\nNo node takes its tasks:" + lines.joined() + (rest > 0 ? "\n  and \(rest) more" : "")
    }

    /// Tasks of earlier settings that are to run on.
    private static func formerReplicas(
        of service: Service, besides convergence: Convergence, _ session: Session
    ) async -> [ClusterTask] {
        let filters = Engine.filters(["service": [service.id], "desired-state": ["running"]])
        let tasks = try? await session.engine.fetch([ClusterTask].self, ["tasks"], query: [filters])
        let present = Set(convergence.lines.map(\.taskID))
        return tasks?.filter { !present.contains($0.id) } ?? []
    }

    /// Which nodes an update of a global service has passed over.
    private static func noteOfNodesBehind(
        _ service: Service, _ convergence: Convergence, _ session: Session
    ) async -> String? {
        guard convergence.isGlobal else { return nil }
        let places = Set(await formerReplicas(of: service, besides: convergence, session).compactMap(\.nodeID))
        guard !places.isEmpty, let nodes = try? await session.engine.fetch([Node].self, ["nodes"]) else { return nil }
        let behind = nodes.filter { places.contains($0.id) && (!$0.isActive || $0.status.state == .down) }
        guard !behind.isEmpty else { return nil }
        let names = behind.map(\.description.hostname).sorted().joined(separator: ", ")
        return "Not updated yet, because they take no tasks now: \(names)"
    }

    /// - Parameter serving: tasks of the previous settings that still run.
    static func failure(
        _ service: Service, _ convergence: Convergence, _ what: String, serving: Int = 0, isRollback: Bool = false
    ) -> Failure {
        let name = service.name ?? service.id
        var message = "\(name) \(what)\n\(ConvergenceView.summary(convergence))"
        if serving > 0 { message += ", \(serving) with the previous settings still running" }
        for line in convergence.lines.filter({ !$0.isDone }).prefix(10) {
            message +=
                "\n  " + ConvergenceView.text(line, withReason: !line.isRejection || !message.contains(line.reason))
        }
        if convergence.lines.isEmpty { message += ", no tasks created yet" }
        let hint =
            "Run 'clusterctl service ps \(name) --all --no-trunc' or 'clusterctl service logs \(name)' for details.\n"
        return Failure(message, hint: hint + nextStep(service, convergence, isRollback: isRollback))
    }

    private static func nextStep(_ service: Service, _ convergence: Convergence, isRollback: Bool) -> String {
        let name = service.name ?? service.id
        if convergence.keepsExiting, service.spec.labels?[Stack.nameLabel] != nil {
            return "If the command is meant to end, set 'restart: \"no\"' in the Compose file, "
                + "or 'condition: none' if it has a restart_policy."
        }
        if convergence.keepsExiting {
            return "If the command is meant to end, run it with '--restart-condition none'."
        }
        if !isRollback, service.previousSpec != nil, service.updateStatus?.state != "rollback_completed" {
            return "Run 'clusterctl service rollback \(name)' to return to the previous settings."
        }
        if service.updateStatus?.state == "rollback_completed" {
            return "The service runs with its previous settings. Correct the new ones and update it again."
        }
        if service.spec.stack != nil { return "Correct the files and deploy again." }
        return "The service still exists. Run 'clusterctl service rm \(name)' to remove it."
    }
}
