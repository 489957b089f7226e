import APIClient
import HTTP
import Model

/// Restarts containers, services, or the stack of the current directory.
enum Restart: Command {
    static let syntax = Syntax(
        path: ["restart"], summary: "Restart this directory's stack, or the named services or containers",
        positionals: [
            .init("NAME", "Service or container (default all services of the stack)", .any)
        ],
        options: [ProjectStack.option, ContainerCall.time] + ConvergenceWait.options,
        notes: [
            "The tasks of a service are replaced on all nodes, following its update policy. A container of the same name takes precedence."
        ],
        examples: [.init("clusterctl restart web", "Restart the service web of this directory's stack")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let grace = try ContainerCall.grace(arguments)
        func restart(_ command: any Command.Type, _ positionals: [String]) async throws {
            guard grace.isEmpty else {
                throw arguments.usage("--time is for containers. Services use their stop_grace_period")
            }
            var onward = arguments
            onward.positionals = positionals
            try await command.run(onward, in: session)
        }
        if arguments.positionals.isEmpty { return try await restart(StackRestart.self, [ProjectStack.name(arguments)]) }
        func restartService(_ service: Service) async throws {
            let name = service.name ?? service.id
            guard let stack = service.spec.stack else { return try await restart(ServiceRestart.self, [name]) }
            try await restart(StackRestart.self, [stack, name])
        }
        try await session.forEach(arguments.positionals) { name in
            try await session.withContainer(name, in: arguments.value("stack")) { container in
                do {
                    try await session.engine.call(.post, ["containers", container, "restart"], query: grace)
                    session.console.line(name)
                } catch let error as EngineError where error.status == 409 {
                    // The daemon does not restart tasks. The only replica of a service stands for the service.
                    guard let match = try await ServiceSpelling(container).find(session), match.slot != nil,
                        match.service.spec.mode?.replicated?.replicas == 1
                    else { throw error }
                    try await restartService(match.service)
                }
            } orService: {
                try await restartService($0)
            }
        }
    }
}
