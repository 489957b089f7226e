import APIClient
import DockerAPI
import HTTP
import Model
import Platform

/// Runs a command in a container that runs.
enum ContainerExec: Command {
    static let syntax = Syntax(
        path: ["exec"], summary: "Run a command in a running container or task, on any node",
        positionals: [.init("NAME", "Service, container, or a task such as web.1")],
        options: [
            ProjectStack.option, .flag("no-tty", short: "T", "Do not allocate a terminal (TTY)"),
            .flag("interactive", short: "i", "Keep standard input open"),
            .flag("tty", short: "t", "Allocate a terminal (TTY)"),
            .flag("detach", short: "d", "Do not wait for the command"),
            .value("detach-keys", "KEYS", "Keys that detach from the terminal (default ctrl-p,ctrl-q)"),
            .repeated(
                "env", short: "e", "KEY[=VALUE]", "Environment variable. Without VALUE it is taken from this shell"),
            .repeated("env-file", "FILE", "Read environment variables from a file"),
            .value("user", short: "u", "USER[:GROUP]", "User to run as, by name or ID"),
            .value("workdir", short: "w", "PATH", "Working directory in the container"),
            .flag("privileged", "Give the command full privileges on the host"),
        ], trailing: "COMMAND ARG...", passesOn: true,
        notes: [
            "Without COMMAND, it starts a shell. A container takes precedence over a service of the same name.",
            "For a service that is named as web or shop/web, standard input is passed on without -i, as in Compose.",
            "On a terminal, a command without options gets that terminal, as with -it.",
            "The exit status is that of the command. It is 125 if the container cannot be reached, 126 if the command cannot "
                + "be executed and 127 if it does not exist.",
        ],
        examples: [
            .init(
                "clusterctl exec web ./manage.py shell", "Run a command in the service web of this directory's stack"),
            .init("clusterctl exec web.1 -- sh", "Open a shell in the first task of the service web"),
            .init("clusterctl exec -i db tar x < files.tar", "Unpack an archive in a container"),
        ])
    static let endsAsProgram = true

    /// Starts bash if the image has it.
    private static let shell = ["sh", "-c", "command -v bash >/dev/null && exec bash; exec sh"]

    /// A command that is created and not yet started.
    private struct Execution {
        let id: String
        let start: JSONValue
        let reads: Bool
        let hasTerminal: Bool
    }

    static func run(_ given: Arguments, in session: Session) async throws {
        var arguments = given
        if arguments.trailing.isEmpty {
            arguments = attaching(arguments, session)
            arguments.trailing = shell
        }
        let keys = try DetachKeys.option(arguments.value("detach-keys"))
        let name = arguments.positionals[0]
        let execution = try await session.withContainer(name, in: arguments.value("stack")) { [arguments] in
            try await create(in: $0, arguments, session)
        } orService: { [arguments] service in
            // Scripts that use the full name rely on Docker's rule, which leaves their input alone without -i.
            let chosen = service.name == name ? arguments : attaching(arguments, session)
            return try await create(in: session.container(of: service), chosen, session)
        }
        guard arguments.flag("detach") else { return try await follow(execution, keys, session) }
        try await session.engine.call(.post, ["exec", execution.id, "start"], json: execution.start)
    }

    /// Adds the defaults of `docker compose exec`: the command reads standard input, and gets a terminal if this process has one.
    static func attaching(_ given: Arguments, _ session: Session) -> Arguments {
        var arguments = given
        arguments.values["interactive"] = ["true"]
        if session.input.isTerminal, session.console.width != nil, !arguments.flag("detach") {
            arguments.values["tty"] = ["true"]
        }
        return arguments
    }

    private static func create(in container: String, _ arguments: Arguments, _ session: Session) async throws
        -> Execution
    {
        let isDetached = arguments.flag("detach")
        let isPlain = !["interactive", "tty", "detach"].contains(where: arguments.flag)
        let isTyped = isPlain && session.input.isTerminal && session.console.width != nil
        let reads = isTyped || arguments.flag("interactive") || arguments.flag("no-tty")
        let hasTerminal = (isTyped || arguments.flag("tty")) && !arguments.flag("no-tty")
        if hasTerminal, reads, !isDetached, !session.input.isTerminal {
            throw Failure("the input device is not a TTY", hint: "Leave out -t to use piped input.")
        }
        var request: [String: JSONValue] = [
            "Cmd": .list(arguments.trailing), "Tty": .bool(hasTerminal), "AttachStdin": .bool(reads && !isDetached),
            "AttachStdout": .bool(!isDetached), "AttachStderr": .bool(!isDetached),
            "Privileged": .bool(arguments.flag("privileged")),
        ]
        let environment = try ContainerArguments.environment(
            files: arguments.values("env-file"), arguments.values("env"))
        if !environment.isEmpty { request["Env"] = .list(environment) }
        if let user = arguments.value("user") { request["User"] = .string(user) }
        if let folder = arguments.value("workdir") { request["WorkingDir"] = .string(folder) }
        if let keys = arguments.value("detach-keys") { request["DetachKeys"] = .string(keys) }
        var start: [String: JSONValue] = ["Detach": .bool(isDetached), "Tty": .bool(hasTerminal)]
        if hasTerminal, let (rows, columns) = session.input.size() {
            let size = JSONValue.array([.integer(Int64(rows)), .integer(Int64(columns))])
            (request["ConsoleSize"], start["ConsoleSize"]) = (size, size)
        }
        let created = try await session.engine.fetch(
            JSONValue.self, ["containers", container, "exec"], method: .post, json: JSONValue.object(request))
        return Execution(id: created["Id"]?.text ?? "", start: .object(start), reads: reads, hasTerminal: hasTerminal)
    }

    private static func follow(_ execution: Execution, _ keys: DetachKeys, _ session: Session) async throws {
        let (id, reads, hasTerminal) = (execution.id, execution.reads, execution.hasTerminal)
        let stream = try await session.connect(["exec", id, "start"], json: execution.start, hasTerminal: hasTerminal)
        let end = try await TerminalSession.run(session, isTerminal: hasTerminal && reads) { rows, columns in
            try await session.engine.call(
                .post, ["exec", id, "resize"], query: [("h", "\(rows)"), ("w", "\(columns)")])
        } _: {
            try await stream.run(reads ? session.input : nil, keys: keys, to: session.console)
        }
        if case .detached = end { return }
        let state = try await session.engine.fetch(JSONValue.self, ["exec", id, "json"])
        guard state["Running"] != .bool(true) else {
            throw Failure(
                "the connection to the command was lost, and the command may still be running",
                exitStatus: Failure.Exit.notRun)
        }
        let status = Int32(truncatingIfNeeded: state["ExitCode"]?.integer ?? 0)
        if status != 0 { throw ProgramExit(status: status) }
    }
}
