import APIClient
import Compose
import Model
import Stacks

/// Replaces the tasks of a stack.
enum StackRestart: Command {
    static let syntax = Syntax(
        path: ["stack", "restart"],
        summary: "Replace the tasks of a stack, following the update policy of each service",
        positionals: StackServiceEdit.positionals, options: [VolumeRenewal.option] + ConvergenceWait.options,
        notes: [
            "Jobs, stopped services and services that are not restarted when they end are left alone. Use 'clusterctl stack start' for stopped ones.",
            "A completed service without 'restart' runs again only if you name it.",
        ],
        examples: [.init("clusterctl stack restart shop web", "Restart one service of a stack")])

    static func run(_ given: Arguments, in session: Session) async throws {
        var arguments = try StackFileArguments.naming(given)
        let completed =
            arguments.positionals.count > 1 ? [] : try await completed(in: arguments.positionals[0], session)
        arguments.positionals += try await dependents(
            of: arguments.positionals.dropFirst(), in: arguments.positionals[0], session)
        let renewal = try await VolumeRenewal(arguments, session)
        let ids = try await StackServiceEdit.run(arguments, session, verb: "restarted") { spec in
            let runsOnce =
                spec.isJob || spec.group?.role == .before || completed.contains(spec.name ?? "")
                || spec.taskTemplate.restartPolicy?.condition == RestartPolicy.Condition.none
            if !runsOnce, !spec.isStopped { spec.taskTemplate.forceUpdate = (spec.taskTemplate.forceUpdate ?? 0) &+ 1 }
            if !runsOnce { renewal?.apply(to: &spec) }
        }
        try await ConvergenceWait.run(ids, of: arguments.positionals[0], arguments, in: session)
    }

    /// The names of the services that have finished their work, such as migrations.
    private static func completed(in stack: String, _ session: Session) async throws -> Set<String> {
        let ids = try await session.engine.services(inStack: stack).map(\.id)
        let readings = try await ServiceReading.load(ids, of: stack, session.engine).values
        let done = readings.filter { reading in
            reading.tasks.max { $0.createdAt < $1.createdAt }?.isFinished == true
                && !reading.tasks.contains { $0.status.state == .running }
        }
        return Set(done.compactMap(\.service.name))
    }

    /// The services that restart with the named ones, by `restart: true` in their `depends_on`.
    private static func dependents(of names: ArraySlice<String>, in stack: String, _ session: Session) async throws
        -> [String]
    {
        guard !names.isEmpty, let release = try await session.engine.releases(of: stack).last else { return [] }
        let services = try await session.engine.spec(of: release).stack.services
        let present = try await session.engine.services(inStack: stack).byName
        var keys = Set(services.filter { names.contains($0.key) || names.contains($0.name) }.map(\.key))
        // Each service stands after those that it depends on.
        for service in services where present[service.name] != nil && !keys.isDisjoint(with: service.restartsWith ?? [])
        {
            keys.insert(service.key)
        }
        return services.map(\.key).filter(keys.contains)
    }
}
