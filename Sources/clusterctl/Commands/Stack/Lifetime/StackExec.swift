import Model

/// Runs a command in a running task of a stack.
enum StackExec: Command {
    static let syntax = Syntax(
        path: ["stack", "exec"], summary: "Run a command in a running task of a stack's service",
        positionals: StackRun.syntax.positionals,
        options: [.flag("no-tty", short: "T", "Do not allocate a terminal (TTY)")] + ContainerExec.syntax.options,
        trailing: "COMMAND ARG...", passesOn: true,
        notes: [
            "The command reads standard input, and gets a terminal if this command has one. Its exit status is returned."
        ],
        examples: [.init("clusterctl stack exec shop web sh", "Open a shell in the service web of the stack shop")])
    static let endsAsProgram = true

    static func run(_ arguments: Arguments, in session: Session) async throws {
        guard !arguments.trailing.isEmpty else {
            throw arguments.usage("missing argument: give STACK, SERVICE and COMMAND")
        }
        let names = arguments.positionals
        var exec = arguments
        exec.positionals = try await StackServiceNames.choose([names[1]], of: names[0], session).map {
            $0.name ?? $0.id
        }
        exec.values["interactive"] = ["true"]
        if session.input.isTerminal, session.console.width != nil, !arguments.flag("detach") {
            exec.values["tty"] = ["true"]
        }
        if arguments.flag("no-tty") { exec.values["tty"] = nil }
        try await ContainerExec.run(exec, in: session)
    }
}
