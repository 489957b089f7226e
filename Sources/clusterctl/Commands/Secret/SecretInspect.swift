import APIClient

/// Shows details of secrets.
enum SecretInspect: Command {
    static let syntax = Syntax(
        path: ["secret", "inspect"], summary: "Show details of secrets as JSON, without their data",
        positionals: [FileCommands.names])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try await FileCommands.inspect(.secret, arguments, session)
    }
}
