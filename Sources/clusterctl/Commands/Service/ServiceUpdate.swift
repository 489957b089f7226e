import APIClient
import HTTP
import Model
import Platform
import RouteLabels
import Stacks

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
            + [PlannedChange.option, Hazards.serviceOption] + ConvergenceWait.options,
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

    static func run(_ given: Arguments, in session: Session) async throws {
        let arguments = try given.readingEnvFiles(into: "env-add")
        try await MissingImageWarnings.deferring(arguments, session) { try await update(arguments, in: $0) }
    }

    /// The changed settings that the next deployment sets back. It keeps a restart, a scale and a route's protection.
    ///
    /// - Parameter defined: the service as the files of its stack have it.
    static func settingsSetBack(from former: ServiceSpec, to spec: ServiceSpec, defined: ServiceSpec) -> [String] {
        func differences(from other: ServiceSpec) -> [String] {
            var other = other
            other.mode = spec.mode
            let isSameImage = spec.pinnedImage.familiarName == other.pinnedImage.familiarName
            return ((try? SpecDifference.list(other, spec)) ?? []).map(\.path).filter {
                $0 != "ContainerSpec.Image" || !isSameImage
            }
        }
        let lost = Set(differences(from: defined.keepingProtections(of: spec, isAutomatic: false)))
        return differences(from: former).filter(lost.contains)
    }

    private static func warnOfStack(of service: Service, changedTo spec: ServiceSpec, _ session: Session) async {
        guard let stack = service.spec.stack, let basis = try? await session.engine.releases(of: stack).basis else {
            return
        }
        let defined = try? await session.engine.spec(of: basis).definedSpecs[service.name ?? ""]
        let paths = settingsSetBack(from: service.spec, to: spec, defined: defined ?? service.spec)
        guard !paths.isEmpty else { return }
        session.console.warn(of: [
            "the next 'stack deploy' or push of \(stack) reverts this change: \(paths.joined(separator: ", ")). "
                + "To keep it, make it with 'clusterctl stack edit \(stack)'"
        ])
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
            await warnOfStack(of: service, changedTo: spec, session)
            if arguments.flag("plan") {
                try await PlannedChange.show(spec, of: service, in: session)
                return Service?.none
            }
            try await Hazards.confirm(spec, after: service.spec, arguments, session)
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
