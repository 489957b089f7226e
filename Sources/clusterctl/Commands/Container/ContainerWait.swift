import HTTP

/// Waits until containers have ended.
enum ContainerWait: Command {
    static let syntax = Syntax(
        path: ["container", "wait"], summary: "Wait until containers have exited, and print their exit status",
        positionals: [ContainerCall.containers])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try await session.forEach(arguments.positionals) { name in
            let exit = try await ExitStatusWait(session, name, condition: "not-running")
            session.console.line("\(try await exit.status())")
        }
    }
}
