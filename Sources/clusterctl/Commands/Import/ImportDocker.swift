import APIClient
import Importers
import Platform
import SSH

/// Moves applications from a Docker Engine or swarm into the cluster.
enum ImportDocker: Command {
    static let syntax = Syntax(
        path: ["import", "docker"], summary: "Move stacks, containers and their data from Docker into the cluster",
        positionals: [.init("NAME", "Stack, Compose project, service or container (default all)", .any)],
        options: [
            .value(
                "from", "ADDRESS",
                "Docker, or a manager of its swarm: ssh://USER@HOST or unix://PATH (default this host)"),
            .repeated("node", "HOST=NODE", "Node that replaces a host of Docker, if it is another machine"),
            .value("ssh-user", "USER", "User for ssh on the other hosts"),
            .flag("host-paths-copied", "Confirm that you have copied the bind-mounted directories to the new nodes"),
            .flag("dry-run", "Show the plan and change nothing"),
            .flag("yes", short: "y", "Do not ask for confirmation"),
            .flag("undo", "Go back to Docker, with the data that was written in the cluster"),
            .flag(
                "discard-changes",
                "With --undo: restart the application in Docker with the data that it had at the switch"),
            .value("timeout", "DURATION", "How long to wait for an application to stop or start (default 5m)"),
        ],
        notes: [
            "Images and volumes are copied while Docker runs. Then one application at a time is stopped in Docker, copied once "
                + "more, and started in the cluster. Nothing is deleted in Docker. If the command is interrupted, run it again."
        ],
        examples: [
            .init("clusterctl import docker --from ssh://root@host1 --dry-run", "Show what would be imported"),
            .init("clusterctl import docker shop", "Move the stack shop from Docker on this host"),
            .init("clusterctl import docker --undo shop", "Move it back"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let (console, isUndo) = (session.console, arguments.flag("undo"))
        guard isUndo || !arguments.flag("discard-changes") else {
            throw arguments.usage("--discard-changes needs --undo")
        }
        guard !isUndo || !arguments.positionals.isEmpty && !arguments.flag("dry-run") else {
            throw arguments.usage("--undo needs the name of an application, and has no --dry-run")
        }
        var options = DockerImport.Options()
        (options.names, options.hasHostPaths) = (arguments.positionals, arguments.flag("host-paths-copied"))
        options.timeout = try ConvergenceWait.timeout(arguments) ?? options.timeout
        options.command = commandLine(arguments)
        let migration = try await DockerImport(
            from: try source(arguments), to: session.engine, isLocal: !session.endpoint.isRemote, options: options
        ) { console.line(Terminal.harmlessLines($0)) }
        if isUndo {
            let applications = try await migration.imported()
            let loss = arguments.flag("discard-changes") ? ", without the data written since the switch" : ""
            try await confirm(
                "Move \(applications.flatMap(\.parts).joined(separator: ", ")) back to Docker\(loss)?", arguments,
                session)
            for (name, parts) in applications {
                console.line(Terminal.harmless("Returning \(parts.joined(separator: ", "))"))
                try await migration.undo(name, keepingChanges: !arguments.flag("discard-changes"))
            }
            return
        }
        let plan = try await migration.plan(size: ByteSize.decimal)
        for line in plan.lines { console.line(Terminal.harmless(line)) }
        guard plan.refused.isEmpty else {
            throw Failure(
                "cannot import \(plan.refused.joined(separator: ", ")). Nothing was changed",
                hint: "Remove the obstacles above, or name the applications to import.")
        }
        guard !plan.ready.isEmpty else { return console.line("There is nothing to import") }
        guard !arguments.flag("dry-run") else { return }
        try await confirm(
            "Import \(plan.ready.joined(separator: ", "))? Each is stopped for a short time.", arguments, session)
        for name in plan.ready {
            console.line("Importing \(Terminal.harmless(name))")
            try await migration.run(name)
        }
        console.line(
            "Docker keeps its stopped services, containers and volumes. To go back: \(options.command) --undo NAME")
    }

    private static func source(_ arguments: Arguments) throws -> DockerSource {
        var source = DockerSource()
        (source.user, source.nodes) = (arguments.value("ssh-user"), try arguments.pairs("node") ?? [:])
        guard let text = arguments.value("from") else { return source }
        if let path = text.after(bytes: "unix://"), path.hasPrefix(bytes: "/") {
            source.socket = String(path)
        } else if let host = SSHHost(text) {
            (source.host, source.socket) = (host, host.socket ?? source.socket)
        } else {
            throw arguments.invalid("from", text, "ssh://[USER@]HOST[:PORT][/SOCKET] or unix://PATH")
        }
        return source
    }

    private static func commandLine(_ arguments: Arguments) -> String {
        let options = ["host", "context", "tls", "from", "node", "ssh-user"].flatMap { option in
            arguments.values(option).map { "--\(option) \($0.quotedForShell)" }
        }
        return (["clusterctl import docker"] + options).joined(separator: " ")
    }

    /// Asks the user, unless they have given `--yes`.
    static func confirm(_ question: String, _ arguments: Arguments, _ session: Session) async throws {
        guard !arguments.flag("yes") else { return }
        guard session.input.isTerminal, try await session.agrees(to: Terminal.harmless(question)) else {
            throw Failure(
                "nothing was changed",
                hint: session.input.isTerminal ? nil : "Use --yes to continue without confirmation.")
        }
    }
}
