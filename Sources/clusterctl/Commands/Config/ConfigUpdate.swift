import APIClient

/// Changes the value of a config and updates the services that use it.
enum ConfigUpdate: Command {
    static let syntax = Syntax(
        path: ["config", "update"], summary: "Change the value of a config and update the services that use it",
        positionals: [
            .init("NAME", "Name, ID or ID prefix"),
            .init("FILE", "File with the new data, or - for standard input", .optional),
        ], options: FileUpdate.options(.config), notes: FileUpdate.notes(.config))

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try await FileUpdate.run(.config, arguments, in: session)
    }
}
