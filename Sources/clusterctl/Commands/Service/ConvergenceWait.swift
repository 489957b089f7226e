import APIClient
import HTTP
import Model
import Platform
import RouteLabels

/// Waits until services are as wanted, and shows their progress.
enum ConvergenceWait {
    static let options: [Syntax.Option] = [
        .flag("detach", short: "d", "Do not wait for the tasks to run"),
        .value("timeout", "DURATION", "How long to wait (default 5m)"),
        .flag("quiet", short: "q", "Do not show progress"),
    ]

    /// Waits for one service.
    static func run(
        _ id: String, _ arguments: Arguments, in session: Session, isRollback: Bool = false, before: Service? = nil
    ) async throws {
        try await run([id], arguments, in: session, isRollback: isRollback, before: before)
    }

    /// - Parameters:
    ///   - stack: the stack of all these services, if they have one.
    ///   - isRollback: whether the former settings are wanted.
    ///   - isScaling: whether only the number of replicas is wanted.
    ///   - before: the service before the change, to see whether a job runs again.
    /// - Throws: the first `Failure`, once the wait for every service has ended. It says why tasks do not run.
    static func run(
        _ ids: [String], of stack: String? = nil, _ arguments: Arguments, in session: Session, isRollback: Bool = false,
        isScaling: Bool = false, before: Service? = nil
    ) async throws {
        guard !arguments.flag("detach") else { return }
        var watch = ConvergenceWatch(session.engine, clock: session.time, timeout: try timeout(arguments))
        (watch.stack, watch.isRollback, watch.isScaling) = (stack, isRollback, isScaling)
        let failures = try await show(watch, of: ids, isQuiet: arguments.flag("quiet"), session, before: before)
        for failure in failures.dropFirst() { session.console.warn(Terminal.harmlessLines("\(failure)")) }
        if let first = failures.first { throw first }
    }

    /// The value of `--timeout`; nil for the default.
    static func timeout(_ arguments: Arguments) throws -> Duration? {
        try arguments.nanoseconds("timeout").map { .nanoseconds($0) }
    }

    /// Runs a watch and prints its events.
    ///
    /// - Returns: the failures, which are not printed.
    static func show(
        _ watch: ConvergenceWatch, of ids: [String], isQuiet: Bool, _ session: Session, before: Service? = nil
    ) async throws -> [Failure] {
        let console = session.console
        var progress =
            isQuiet ? nil : console.progress().map { JointProgress($0, of: ids, isInteractive: console.isInteractive) }
        return try await watch.run(ids) { reading, event in
            let service = reading.service
            switch event {
            case .progress(let convergence): progress?.show(convergence, of: service.id)
            case .idle(let reason):
                progress?.remove(service.id)
                if !isQuiet { console.line(reason) }
            case .promotable(let text):
                progress?.remove(service.id)
                console.line("\(service.name ?? service.id) waits for its canaries to be promoted: \(text)")
            case .converged(let convergence, let time, let isFirstReading):
                progress?.remove(service.id)
                if !isQuiet { console.line(success(service, in: time, before: isFirstReading ? before : nil)) }
                if let note = await noteOfNodesBehind(service, convergence, session) { console.warn(note) }
                console.warn(
                    of: service.portWarnings(nodes: reading.nodes) + [convergence.errorWarning].compactMap(\.self))
                if RouteSet.mayBeIn(service.spec) {
                    await session.reportRoutes(of: service, isQuiet: isQuiet || watch.isScaling)
                }
            }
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

    /// Which nodes an update of a global service has passed over.
    private static func noteOfNodesBehind(
        _ service: Service, _ convergence: Convergence, _ session: Session
    ) async -> String? {
        guard convergence.isGlobal else { return nil }
        let places = Set(
            await ConvergenceFailure.formerReplicas(of: service, besides: convergence, session.engine).compactMap(
                \.nodeID))
        guard !places.isEmpty, let nodes = try? await session.engine.fetch([Node].self, ["nodes"]) else { return nil }
        let behind = nodes.filter { places.contains($0.id) && (!$0.isActive || $0.status.state == .down) }
        guard !behind.isEmpty else { return nil }
        let names = behind.map(\.description.hostname).sorted().joined(separator: ", ")
        return "Not updated yet, because these nodes accept no tasks now: \(names)"
    }
}
