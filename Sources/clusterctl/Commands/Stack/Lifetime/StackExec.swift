/// Runs a command in a running task of a stack.
enum StackExec: Command {
    static let syntax = Syntax(
        path: ["stack", "exec"], summary: "Run a command in a running task of a stack's service",
        positionals: StackRun.syntax.positionals,
        options: ContainerExec.syntax.options.filter { $0.name != ProjectStack.option.name },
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
        var exec = ContainerExec.attaching(arguments, session)
        exec.values["stack"] = [arguments.positionals[0]]
        exec.positionals = [arguments.positionals[1]]
        try await ContainerExec.run(exec, in: session)
    }
}
