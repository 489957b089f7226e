import Compose
import HTTP
import Model

/// Creates a stack from Compose files, or brings it to what they say now.
enum StackDeploy: Command {
    static let syntax = Syntax(
        path: ["stack", "deploy"], summary: "Create a stack of services from Compose files, or update it",
        positionals: [StackFileArguments.stackName],
        options: StackFileArguments.options + [
            .flag("prune", "Remove services that the files no longer have"),
            .flag("build", "Build all images that the files say how to build. Otherwise only those that are missing"),
            .flag("with-registry-auth", "Accepted for users of docker: your logins at registries are always used"),
            .value(
                "resolve-image", "WHEN",
                "When to look up what the tag of an image stands for: changed, if the file names another one, or always "
                    + "(default changed)"),
        ] + ConvergenceWait.options,
        notes: [
            "Only what differs from the cluster is changed. Run 'clusterctl stack plan' to see it first.",
            "Services start in the order of 'depends_on', and wait for its conditions, also with --detach.",
            "Images are built on the node that you are connected to.",
        ],
        examples: [
            .init("clusterctl stack deploy shop", "Deploy the compose.yaml of this folder as the stack shop"),
            .init(
                "clusterctl stack deploy -c compose.yaml -c production.yaml --prune shop",
                "Merge two files, and remove services that they no longer have"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try await MissingImageWarnings.deferring(arguments, session) { try await deploy(arguments, in: $0) }
    }

    private static func deploy(_ arguments: Arguments, in session: Session) async throws {
        var session = session
        // Managers repeat a warning about an image for each service that uses it.
        session.console = session.console.withoutRepeatedWarnings
        let isAlways = try arguments.choice("resolve-image", of: ["changed", "always"]) == "always"
        let stack = try await StackFileArguments.stack(arguments, session)
        // Problems with the cluster are told before anything is built.
        var state = try await StackState.load(session, withFailuresOf: stack)
        var changes = try StackChanges(stack, from: state) { _ in isAlways }
        StackChangesView.warn(stack, changes, session)
        let prunes = arguments.flag("prune")
        try await StackCheck(stack: stack, changes: changes, state: state, prunes: prunes, session: session).run()
        var built: Set<String> = []
        if stack.services.contains(where: { $0.build != nil }) {
            built = try await StackBuilds.run(stack, state, arguments, session)
            // Builds take a while, in which the cluster may have changed.
            state = try await StackState.load(session, withFailuresOf: stack)
            var outdated = try await StackBuilds.outdated(stack, state, built: built, session)
            if !arguments.flag("build") { outdated.formUnion(await StackBuilds.leftBehind(stack, state, session)) }
            changes = try StackChanges(stack, from: state, built: built) { isAlways || outdated.contains($0.key) }
            try await StackCheck(stack: stack, changes: changes, state: state, prunes: prunes, session: session).run()
        }
        await HealthConditions.warn(stack, session)
        StackFolders.create(for: stack, session)
        let rollout = StackRollout(stack: stack, arguments: arguments, session: session, built: built)
        for name in changes.leftOver.compactMap(\.name) where !prunes {
            session.console.warn("\(name) is not in the files any more. Use --prune to remove it")
        }
        // First, because a service with another name may need their ports. Those that pass routes on serve them until the end.
        let pruned = prunes ? changes.leftOver : []
        for service in pruned where !RouteHandover.canWait(service, in: stack) { try await remove(service, session) }
        let ids = try await rollout.run(changes)
        for service in pruned where RouteHandover.canWait(service, in: stack) {
            let written = Set(stack.services.compactMap(\.spec.name))
            try await RouteHandover.waitForTakers(from: service, in: stack, written: written, arguments, session)
            try await remove(service, session)
        }
        let unfinished = changes.unfinished.map(\.id).filter { !ids.contains($0) }
        try await ConvergenceWait.run(ids + unfinished, arguments, in: session)
        await AnonymousVolumeWarnings.warnOfBindings(changes, session)
        try await rollout.removeOutdatedFiles(from: state)
        let paused = try await stillPaused(state.services(of: stack.name), in: stack, session)
        // Otherwise the wait has reported them.
        if arguments.flag("detach") { try report(paused, of: stack, session) }
        if changes.isEmpty, changes.leftOver.isEmpty, paused.isEmpty {
            session.console.line("\(stack.name) is up to date")
        }
    }

    private static func remove(_ service: Service, _ session: Session) async throws {
        do { try await session.engine.call(.delete, ["services", service.id]) } catch let error as EngineError {
            // Another deployment was quicker.
            guard error.isNotFound else { throw error }
            return
        }
        session.console.line("service \(service.name ?? service.id) removed")
    }

    /// The services whose update was paused before this deployment, and which it has not resumed.
    private static func stillPaused(_ before: [Service], in stack: Stack, _ session: Session) async throws -> [Service]
    {
        let paused = before.filter { service in
            service.isPaused && stack.services.contains { $0.spec.name == service.name }
        }
        guard !paused.isEmpty else { return [] }
        let present = try await session.engine.fetch([Service].self, ["services"])
        return paused.filter { old in present.contains { $0.id == old.id && $0.updateStatus == old.updateStatus } }
    }

    /// - Throws: `Failure` if an update is paused after a failure.
    private static func report(_ paused: [Service], of stack: Stack, _ session: Session) throws {
        var failures: [String] = []
        for service in paused {
            guard let text = service.updateText else { continue }
            if service.updateStatus?.awaitsPromotion == true {
                session.console.line(text)
            } else {
                failures.append(text)
            }
        }
        guard !failures.isEmpty else { return }
        throw Failure(
            (["\(stack.name) is not fully deployed"] + failures).joined(separator: "\n  "),
            hint: "Run 'clusterctl stack ps \(stack.name) --all --no-trunc' to see why tasks failed.")
    }
}
