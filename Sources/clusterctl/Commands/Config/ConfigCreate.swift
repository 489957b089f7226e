import APIClient

/// Creates a config.
enum ConfigCreate: Command {
    static let syntax = Syntax(
        path: ["config", "create"], summary: "Create a config from a file",
        positionals: [
            .init("NAME", "Name"), .init("FILE", "File with the data, less than 500 KB, or - for standard input"),
        ],
        options: FileCommands.createOptions)

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try await FileCommands.create(.config, arguments, session)
    }
}
