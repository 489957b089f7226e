import APIClient
import HTTP
import Model

/// Reverts a service to its previous settings, or to those of an earlier version.
enum ServiceRollback: Command {
    static let syntax = Syntax(
        path: ["service", "rollback"], summary: "Revert a service to its previous settings",
        positionals: [.init("SERVICE", "Service name, ID or ID prefix")],
        options: [
            .value("to", "N", "Return to version N (default: the last one that worked)"),
            .value("from", "N", "Only if version N is the current one, so that nobody else's change is undone"),
            Hazards.serviceOption,
        ] + ConvergenceWait.options,
        examples: [.init("clusterctl service rollback web --to 3", "Return to version 3 of 'service versions web'")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let name = arguments.positionals[0]
        let target = try arguments.integer("to", in: 1...Int.max)
        let present = try arguments.integer("from", in: 1...Int.max)
        let former = try await Retry.outOfSequence {
            let service = try await session.engine.fetch(
                Service.self, ["services", name], query: [("insertDefaults", "false")])
            if let present { try await check(service, isAt: UInt64(present), in: session) }
            if let target {
                session.console.warn(of: try await session.engine.rollBack(service, to: target))
                return service
            }
            guard let previous = service.previousSpec else {
                throw Failure("\(name) has no previous settings to roll back to")
            }
            // Only a rollback within a version changes the number of replicas.
            if try changeWithinVersion(service) != nil {
                try await Hazards.confirm(previous, after: service.spec, arguments, session)
            }
            try await service.update(to: service.spec, session, query: [("rollback", "previous")])
            return service
        }
        if target == nil, let change = try changeWithinVersion(former) {
            session.console.line("\(name) rolled back: \(change); the version is unchanged")
            session.console.warn(await hintAtEarlierVersion(of: former, in: session))
        } else {
            session.console.line("\(name) rolled back" + (target.map { " to version \($0)" } ?? ""))
        }
        try await ConvergenceWait.run(former.id, arguments, in: session, isRollback: true)
    }

    /// What a rollback takes back if the previous settings are of the present version; nil if they are of another one.
    private static func changeWithinVersion(_ service: Service) throws -> String? {
        guard var previous = service.previousSpec,
            (previous.taskTemplate.forceUpdate ?? 0) == (service.spec.taskTemplate.forceUpdate ?? 0)
        else { return nil }
        let (now, then) = (service.spec.mode, previous.mode)
        previous.mode = now
        guard try SpecDifference.list(previous, service.spec).isEmpty else { return nil }
        if now == then { return "the previous settings are the same" }
        let count = { (mode: ServiceMode?) in mode?.replicated?.replicas ?? mode?.replicatedJob?.totalCompletions }
        guard let from = count(now), let to = count(then), from != to else { return nil }
        return "replicas \(from) -> \(to)"
    }

    private static func hintAtEarlierVersion(of service: Service, in session: Session) async -> String {
        let name = service.name ?? service.id
        // Managers of the first release keep no versions.
        let versions = try? await session.engine.fetch(
            [ServiceVersion].self, ["cluster", "services", service.id, "versions"])
        guard let earlier = versions?.dropLast().last(where: { $0.worked == true && $0.missing == nil }) else {
            return "Run 'clusterctl service update \(name)' to change other settings."
        }
        return "Run 'clusterctl service rollback \(name) --to \(earlier.number)' to return to an earlier version. "
            + "'clusterctl service versions \(name)' lists them."
    }

    private static func check(_ service: Service, isAt number: UInt64, in session: Session) async throws {
        let versions = try await session.engine.fetch(
            [ServiceVersion].self, ["cluster", "services", service.id, "versions"])
        guard let last = versions.last, last.number != number else { return }
        let author = last.author.map { " by \($0)" } ?? ""
        throw Failure(
            "\(service.name ?? service.id) is at version \(last.number) now, not \(number) (\(last.reason)\(author))",
            hint: "Run 'clusterctl service versions \(service.name ?? service.id)' to see what changed.")
    }
}
