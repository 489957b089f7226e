import APIClient
import Compose
import HTTP
import Model
import Stacks

/// Removes stacks.
enum StackRemove: Command {
    static let syntax = Syntax(
        path: ["stack", "rm"],
        summary: "Remove stacks: their services, networks, secrets, configs, releases, variables and settings",
        positionals: [.init("STACK", "Name of the stack", .many)],
        options: [
            .value("timeout", "DURATION", "How long to wait for tasks to end, so that networks can go (default 2m)")
        ],
        notes: [
            "Volumes stay, because they may hold data. Only those of a preview are removed.",
            "The previews of a stack are stacks of their own, and stay until their time is over.",
            "A network stays while a node that is down has a task on it. The command then ends with status 1.",
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let timeout = Duration.nanoseconds(try arguments.nanoseconds("timeout") ?? 120_000_000_000)
        try await session.forEach(arguments.positionals) { try await remove($0, timeout, session) }
    }

    static func remove(_ stack: String, _ timeout: Duration, _ session: Session) async throws {
        var (isKnown, isPreview) = (false, false)
        // First, so that a release that is under way creates nothing more.
        do {
            let settings = try await session.engine.settings(of: stack).stack
            try await session.engine.call(.delete, ["cluster", "stacks", stack])
            (isKnown, isPreview) = (true, settings.preview != nil)
            if settings.version.index > 0, !isPreview {
                session.console.line("variables and settings of \(stack) removed")
            }
        } catch let error as EngineError where error.isUnknownCall {}
        let state = try await StackState.load(session.engine)
        let services = state.services(of: stack)
        let networks = state.networks.filter { $0.labels[Stack.nameLabel] == stack }
        let files = [FileKind.secret, .config].flatMap { kind in
            state.files(kind).all.filter { $0.spec.labels?[Stack.nameLabel] == stack }.map { (kind, $0) }
        }
        guard isKnown || !services.isEmpty || !networks.isEmpty || !files.isEmpty else {
            throw StackServiceNames.missing(stack)
        }
        for service in services {
            try await session.engine.call(.delete, ["services", service.id])
            session.console.line("service \(service.name ?? service.id) removed")
        }
        for (kind, file) in files {
            try await session.engine.call(.delete, [kind.plural, file.id])
            session.console.line("\(kind.rawValue) \(file.spec.name) removed")
        }
        try await NetworkRemoval(stack: stack, timeout: timeout, session: session).run(networks)
        if isPreview { try await removeVolumes(of: stack, timeout, session) }
    }

    /// Removes the volumes of a preview, each once its containers are gone.
    private static func removeVolumes(of stack: String, _ timeout: Duration, _ session: Session) async throws {
        let deadline = ContinuousClock.now + timeout
        for volume in try await session.engine.fetch([VolumeSummary].self, ["cluster", "volumes"])
        where volume.labels?[Stack.nameLabel] == stack {
            while true {
                do {
                    try await session.engine.call(
                        .delete, ["cluster", "volumes", volume.name], query: [("node", volume.nodeID)])
                    session.console.line("volume \(volume.name) removed")
                    break
                } catch let error as EngineError
                    where [400, 409].contains(error.status) && ContinuousClock.now < deadline
                {
                    try await Task.sleep(for: .milliseconds(250))
                }
            }
        }
    }
}
