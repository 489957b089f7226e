import APIClient
import HTTP
import Model

/// Changes single settings of a service.
enum ServiceUpdate: Command {
    private static let policies: Set<String> = [
        "limit-cpu", "limit-memory", "limit-pids", "reserve-cpu", "reserve-memory", "generic-resource", "priority",
        "restart-condition", "restart-delay", "restart-max-attempts", "restart-window", "log-driver", "log-opt",
    ]

    static let syntax = Syntax(
        path: ["service", "update"], summary: "Change single settings of a service",
        positionals: [.init("SERVICE", "Service name, ID or ID prefix")],
        options: ServiceSpec.editOptions
            + ServiceSpec.options.filter {
                policies.union(HealthArguments.names).union(UpdateArguments.names).contains($0.name)
            }
            + [PlannedChange.option] + ConvergenceWait.options,
        trailing: "COMMAND ARG...",
        examples: [
            .init(
                "clusterctl service update web --image web:2 --env-add MODE=fast", "Update the image and set a variable"
            ),
            .init("clusterctl service update web --force", "Restart all tasks, following the update policy"),
            .init(
                "clusterctl service update web --image web:2 --canary 1",
                "Try the new image in one task. 'clusterctl service promote web' updates the others"),
            .init(
                "clusterctl service update web --image web:2 --plan",
                "Show what would happen, without changing anything"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try await MissingImageWarnings.deferring(arguments, session) { try await update(arguments, in: $0) }
    }

    private static func update(_ arguments: Arguments, in session: Session) async throws {
        let name = arguments.positionals[0]
        let before = try await Retry.outOfSequence {
            let service = try await session.engine.fetch(
                Service.self, ["services", name], query: [("insertDefaults", "false")])
            var spec = service.spec
            let namesNetworks = arguments.flag("network-add") || arguments.flag("network-rm")
            let names = namesNetworks ? try await session.engine.networkNames() : [:]
            try spec.edit(with: arguments, networks: names)
            try await spec.editFiles(with: arguments, session)
            if arguments.flag("plan") {
                try await PlannedChange.show(spec, of: service, in: session)
                return Service?.none
            }
            let isLookedUp = arguments.flag("image") || arguments.flag("force")
            try await service.update(
                to: spec, session, query: arguments.flag("replicas") ? [("scale", "1")] : [],
                headers: isLookedUp ? await spec.imageLogin(session) : HTTPHeaders())
            for warning in spec.movedPorts(since: service.spec, by: arguments) { session.console.warn(warning) }
            return service
        }
        guard let before else { return }
        session.console.line("\(name) updated")
        try await ConvergenceWait.run(before.id, arguments, in: session, before: before)
    }
}
