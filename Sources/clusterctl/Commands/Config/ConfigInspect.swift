import APIClient

/// Shows details of configs.
enum ConfigInspect: Command {
    static let syntax = Syntax(
        path: ["config", "inspect"], summary: "Show details of configs as JSON",
        positionals: [FileCommands.names])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try await FileCommands.inspect(.config, arguments, session)
    }
}
