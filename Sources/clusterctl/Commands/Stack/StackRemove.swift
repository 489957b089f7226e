import APIClient
import Compose
import HTTP
import Model
import Platform
import Stacks

/// Removes stacks.
enum StackRemove: Command {
    static let syntax = Syntax(
        path: ["stack", "rm"],
        summary: "Remove stacks: their services, networks, secrets, configs, releases and settings",
        positionals: [
            .init("STACK", "Name of the stack (default from the Compose file in the current directory)", .any)
        ],
        options: [
            .value(
                "timeout", "DURATION",
                "How long to wait for tasks to stop, so that networks can be removed (default 2m)"),
            .flag(
                "volumes", short: "v",
                "Also remove the stack's volumes with their data, its keys and its stored logs, on all nodes. Lists them and asks first"
            ),
            .flag("variables", "Also remove the stack's variables, even if its data is kept. Asks first about secrets"),
            .flag("plan", "List what would be removed, without removing anything"),
            .flag(
                "yes", short: "y",
                "Do not ask about volumes, variables or the stack of the current directory, or after a failed rollback with data"
            ),
        ],
        notes: [
            "A service is removed after those that depend on it have stopped, and global services last.",
            "A stack cannot be removed while 'clusterctl app connect' connects another one to it. If other services only share a network with it, the command names them, and keeps that network.",
            "Without --volumes, volumes and keys stay, because they may hold data. Only those of a preview are removed.",
            "--volumes keeps bind mounts, external volumes, network shares, and volumes that other services use. Backups are kept too.",
            "The variables stay until the stack's volumes and directories are deleted, because they may be the passwords of that data. The next deployment reuses them.",
            "The previews of a stack are separate stacks, and remain until they expire.",
            "A network stays while a node that is down has a task on it. The command then exits with status 1.",
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let timeout = Duration.nanoseconds(try arguments.nanoseconds("timeout") ?? 120_000_000_000)
        try await session.forEach(try StackFileArguments.naming(arguments).positionals) { stack in
            let dependents = StackDependents(of: stack, in: try await StackState.load(session.engine))
            try dependents.requireNoClients()
            if let hazard = dependents.hazard { session.console.line(Hazards.mark + Terminal.harmless(hazard)) }
            let settings = try await session.settingsIfPermitted(of: stack)
            let losesPasswords =
                arguments.flag("variables") && settings?.stack.variables.values.contains(where: \.isSecret) == true
            if losesPasswords {
                session.console.warn(of: [
                    "the secret variables of \(stack) are removed, and data that stays may need them. 'clusterctl stack env get \(stack) NAME' prints one"
                ])
            }
            guard !arguments.flag("plan") else { return try await showPlan(for: stack, arguments, session) }
            if arguments.positionals.isEmpty || losesPasswords {
                try await arguments.confirm("Remove the stack \(stack)?", in: session)
            }
            if !arguments.flag("volumes") {
                try await arguments.confirmAfterPartialRestore(
                    of: stack, "Remove the releases, and keep the data as it is?", in: session)
            }
            let keys = try await countKeys(of: stack, session)
            let volumes =
                arguments.flag("volumes") ? try await agreedVolumes(of: stack, keys: keys, arguments, session) : []
            do { try await remove(stack, timeout, session, volumes: volumes, keeping: dependents.networks) } catch {
                // A stack that was removed without --volumes may have nothing left but its logs.
                if arguments.flag("volumes") { _ = try? await removeLogs(of: stack, session) }
                throw error
            }
            if keys > 0, settings?.stack.preview == nil { try await conclude(keysOf: stack, arguments, session) }
            if arguments.flag("volumes") { try await removeLogs(of: stack, session) }
            if settings?.stack.variables.isEmpty == false { try await conclude(variablesOf: stack, arguments, session) }
            let releases = (try? await session.engine.fetch([StackRelease].self, ["cluster", "stacks"])) ?? []
            for release in releases where release.isPreview(of: stack) {
                session.console.line("the preview \(release.stack) stays until it expires")
            }
        }
    }

    /// The number of the stack's keys in the key-value store; 0 if the caller may not remove them.
    private static func countKeys(of stack: String, _ session: Session) async throws -> Int {
        do {
            let path = ["cluster", "stacks", stack, "keys"]
            return try await session.engine.fetch([String: Int].self, path)["Keys"] ?? 0
        } catch let error as EngineError where error.status == 403 { return 0 }
    }

    /// Removes the keys with `--volumes`, and says what became of them.
    private static func conclude(keysOf stack: String, _ arguments: Arguments, _ session: Session) async throws {
        guard arguments.flag("volumes") else {
            return session.console.line(
                "keys of \(stack) stay. 'clusterctl stack rm --volumes \(stack)' removes them with its volumes")
        }
        try await session.engine.call(.delete, ["cluster", "stacks", stack, "keys"])
        session.console.line("keys of \(stack) removed")
    }

    /// Removes the variables if nothing needs them any more or the user has asked for that, and says what became of them.
    private static func conclude(variablesOf stack: String, _ arguments: Arguments, _ session: Session) async throws {
        // Without its record, a copy's name may be beyond the caller's permissions.
        guard (try? await session.engine.settings(of: stack))?.stack.variables.isEmpty == false else {
            return session.console.line("variables of \(stack) removed")
        }
        if arguments.flag("variables") { try await session.engine.editSettings(of: stack) { $0.variables = [:] } }
        // The managers decide again, now that the volumes may be gone.
        try await forget(stack, session)
        if (try? await session.engine.settings(of: stack))?.stack.variables.isEmpty == false {
            session.console.line(
                "variables of \(stack) stay until its data is deleted. 'clusterctl stack rm --variables \(stack)' removes them now"
            )
        } else {
            session.console.line("variables of \(stack) removed")
        }
    }

    private static func forget(_ stack: String, _ session: Session) async throws {
        do { try await session.engine.call(.delete, ["cluster", "stacks", stack]) } catch let error as EngineError
            where error.isNotFound
        {
            // An earlier request has removed the settings.
        }
    }

    private static func removeLogs(of stack: String, _ session: Session) async throws {
        do {
            let answer = try await session.engine.open(.delete, ["cluster", "logs"], query: [("stack", stack)])
            let later = try await answer.decode([String: [String]].self)["Later"] ?? []
            session.console.line("stored logs of \(stack) removed")
            guard !later.isEmpty else { return }
            session.console.warn(of: [
                "the logs on \(later.joined(separator: ", ")) are removed when these nodes are reachable again"
            ])
        } catch let error as EngineError where error.status == 403 {
            // The logs stay if the caller may not delete them.
        }
    }

    private static func showPlan(for stack: String, _ arguments: Arguments, _ session: Session) async throws {
        let services = try await StackState.load(session.engine).services(of: stack)
        for service in services { session.console.line("- service \(service.name ?? service.id)") }
        session.console.line("- the networks, secrets, configs, releases and settings of \(stack)")
        session.console.line(
            "- the variables of \(stack)" + (arguments.flag("variables") ? "" : ", once its data is deleted"))
        guard arguments.flag("volumes") else { return session.console.line("Its volumes stay.") }
        session.console.line("- the stored logs of \(stack)")
        showKeys(try await countKeys(of: stack, session), of: stack, in: session)
        VolumeRemoval(of: stack, services.map(\.spec), among: try await VolumeRemoval.list(in: session)).show(
            in: session)
    }

    private static func showKeys(_ count: Int, of stack: String, in session: Session) {
        guard count > 0 else { return }
        session.console.line("- \(count == 1 ? "1 key" : "\(count) keys") below \(KeyOwner.stack(stack).prefix)")
    }

    /// Lists the volumes and keys of a stack, and asks whether to remove them.
    private static func agreedVolumes(of stack: String, keys: Int, _ arguments: Arguments, _ session: Session)
        async throws
        -> [VolumeSummary]
    {
        func plan() async throws -> VolumeRemoval {
            let services = try await StackState.load(session.engine).services(of: stack).map(\.spec)
            return VolumeRemoval(of: stack, services, among: try await VolumeRemoval.list(in: session))
        }
        let shown = try await plan()
        shown.show(in: session)
        showKeys(keys, of: stack, in: session)
        guard !shown.removed.isEmpty || keys > 0 else { return [] }
        try await arguments.confirm(
            "Remove \(stack) with this data? Snapshots, standby copies and stored logs are removed too.", in: session)
        return try await plan().removed(alsoBy: shown)
    }

    static func remove(
        _ stack: String, _ timeout: Duration, _ session: Session, volumes: [VolumeSummary] = [],
        keeping shared: [Network] = []
    )
        async throws
    {
        var record: StackSettings?
        // First, so that a release that is under way creates nothing more.
        do {
            let settings = try await session.engine.settings(of: stack).stack
            try await session.engine.call(.delete, ["cluster", "stacks", stack], query: [("keepPreview", "1")])
            record = settings
            var others = settings
            others.variables = [:]
            if !others.isBlank, settings.isolatedFrom == nil, settings.keptForVolumes == nil {
                session.console.line("settings of \(stack) removed")
            }
        } catch let error as EngineError where error.isNotFound || error.status == 403 {
            // The stack has no releases and no settings, or the caller may remove only some of its objects.
        }
        let state = try await StackState.load(session.engine)
        let services = state.services(of: stack)
        let networks = state.networks.filter { $0.labels[Stack.nameLabel] == stack }
        let files = [FileKind.secret, .config].flatMap { kind in
            state.files(kind).all.filter { $0.spec.labels?[Stack.nameLabel] == stack }.map { (kind, $0) }
        }
        guard record != nil || !services.isEmpty || !networks.isEmpty || !files.isEmpty || !volumes.isEmpty else {
            throw StackServiceNames.missing(stack)
        }
        try await DependentsFirst(stack: stack, deadline: session.time.monotonic + timeout, session: session).run(
            services
        ) { service in
            try await session.engine.call(.delete, ["services", service.id])
            session.console.line("service \(service.name ?? service.id) removed")
        }
        for (kind, file) in files {
            try await session.engine.call(.delete, [kind.plural, file.id])
            session.console.line("\(kind.rawValue) \(file.spec.name) removed")
        }
        try await VolumeRemoval.remove(volumes, within: timeout, retry: "stack rm --volumes \(stack)", in: session)
        let unshared = networks.filter { network in !shared.contains { $0.id == network.id } }
        try await NetworkRemoval(stack: stack, timeout: timeout, session: session).run(unshared)
        guard record?.parent != nil else { return }
        let left = try await session.engine.fetch([VolumeSummary].self, ["cluster", "volumes"]).filter { volume in
            record?.preview != nil && volume.labels?[Stack.nameLabel] == stack && !NodeVolume.isFolder(volume.name)
                && !volumes.contains { $0.name == volume.name && $0.nodeID == volume.nodeID }
        }
        try await VolumeRemoval.remove(left, within: timeout, retry: "stack rm --volumes \(stack)", in: session)
        try await forget(stack, session)
    }
}
