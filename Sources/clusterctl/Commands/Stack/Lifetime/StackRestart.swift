import APIClient
import Model
import Stacks

/// Replaces the tasks of a stack.
enum StackRestart: Command {
    static let syntax = Syntax(
        path: ["stack", "restart"],
        summary: "Replace the tasks of a stack, following the update policy of each service",
        positionals: StackServiceEdit.positionals, options: ConvergenceWait.options,
        notes: [
            "Jobs, stopped services and services that are not restarted when they end are left alone. Use 'clusterctl stack start' for stopped ones.",
            "A completed service without 'restart' runs again only if you name it.",
        ],
        examples: [.init("clusterctl stack restart shop web", "Restart one service of a stack")])

    static func run(_ given: Arguments, in session: Session) async throws {
        var arguments = try StackFileArguments.naming(given)
        let (stack, named) = (arguments.positionals[0], Array(arguments.positionals.dropFirst()))
        let names = try await session.engine.servicesToRestart(in: stack, named: named).compactMap(\.name)
        if !named.isEmpty { arguments.positionals += names }
        let ids = try await StackServiceEdit.run(arguments, session, verb: "restarted") { spec in
            guard names.contains(spec.name ?? "") else { return }
            spec.taskTemplate.forceUpdate = (spec.taskTemplate.forceUpdate ?? 0) &+ 1
        }
        try await ConvergenceWait.run(ids, of: stack, arguments, in: session)
    }
}
