import APIClient
import Model
import Stacks

/// Replaces the tasks of a stack.
enum StackRestart: Command {
    static let syntax = Syntax(
        path: ["stack", "restart"],
        summary: "Replace the tasks of a stack, following the update policy of each service",
        positionals: StackServiceEdit.positionals, options: [VolumeRenewal.option] + ConvergenceWait.options,
        notes: [
            "One-time services such as migrations, and services with 'restart: \"no\"', run again only if you name them, and never with "
                + "the definition of a failed release.",
            "Stopped services, jobs that wait for a schedule or a command, and services that run before another one are left alone.",
        ],
        examples: [.init("clusterctl stack restart shop web", "Restart one service of a stack")])

    static func run(_ given: Arguments, in session: Session) async throws {
        var arguments = try StackFileArguments.naming(given)
        let (stack, named) = (arguments.positionals[0], Array(arguments.positionals.dropFirst()))
        let chosen = named.isEmpty ? [] : try await StackServiceNames.choose(named, of: stack, session)
        let names = try await session.engine.servicesToRestart(in: stack, named: chosen.compactMap(\.name)).compactMap(
            \.name)
        if !named.isEmpty {
            for service in chosen {
                guard let obstacle = service.spec.restartObstacle else { continue }
                session.console.warn(of: ["\(service.name ?? service.id) is not restarted: \(obstacle)"])
            }
            arguments.positionals += names
        }
        let renewal = VolumeRenewal(arguments, session)
        let ids = try await StackServiceEdit.run(arguments, session, verb: "restarted") { spec in
            guard names.contains(spec.name ?? "") else { return }
            spec.taskTemplate.forceUpdate = (spec.taskTemplate.forceUpdate ?? 0) &+ 1
            renewal?.apply(to: &spec)
        }
        if named.isEmpty, ids.isEmpty {
            session.console.line(
                "One-time services run only if you name them. 'clusterctl stack start' starts stopped services")
        }
        // Not everybody who may restart a stack may read its variables.
        if let settings = try? await session.engine.settings(of: stack) {
            await StackEnv.warnOfPending(in: settings, session)
        }
        try await ConvergenceWait.run(ids, of: stack, arguments, in: session)
    }
}
