import APIClient
import DockerAPI
import HTTP
import Model
import Platform

/// Runs a command in a container that runs.
enum ContainerExec: Command {
    static let syntax = Syntax(
        path: ["exec"], summary: "Run a command in a running container or task, on any node",
        positionals: [.init("CONTAINER", "Container name or ID, a task such as web.1, or a service")],
        options: [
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
            "On a terminal, a command without options gets that terminal, as with -it.",
            "The exit status is that of the command. It is 125 if the container cannot be reached, 126 if the command cannot "
                + "be executed and 127 if it does not exist.",
        ],
        examples: [
            .init("clusterctl exec web.1 -- sh", "Open a shell in the first task of the service web"),
            .init("clusterctl exec -i db tar x < files.tar", "Unpack an archive in a container"),
        ])
    static let endsAsProgram = true

    static func run(_ arguments: Arguments, in session: Session) async throws {
        guard !arguments.trailing.isEmpty else { throw arguments.usage("missing argument COMMAND") }
        let keys = try DetachKeys.option(arguments.value("detach-keys"))
        let isDetached = arguments.flag("detach")
        let isPlain = !["interactive", "tty", "detach"].contains(where: arguments.flag)
        let isTyped = isPlain && session.input.isTerminal && session.console.width != nil
        let (reads, hasTerminal) = (isTyped || arguments.flag("interactive"), isTyped || arguments.flag("tty"))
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
        let id = try await session.withContainer(arguments.positionals[0]) { container in
            try await session.engine.fetch(
                JSONValue.self, ["containers", container, "exec"], method: .post, json: JSONValue.object(request))[
                    "Id"]?
                .text ?? ""
        }
        if isDetached {
            try await session.engine.call(.post, ["exec", id, "start"], json: JSONValue.object(start))
            return
        }
        try await follow(id, .object(start), reads: reads, hasTerminal: hasTerminal, keys, session)
    }

    private static func follow(
        _ id: String, _ start: JSONValue, reads: Bool, hasTerminal: Bool, _ keys: DetachKeys, _ session: Session
    ) async throws {
        let stream = try await session.connect(["exec", id, "start"], json: start, hasTerminal: hasTerminal)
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
