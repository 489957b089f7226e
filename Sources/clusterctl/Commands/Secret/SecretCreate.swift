import APIClient

/// Creates a secret.
enum SecretCreate: Command {
    static let syntax = Syntax(
        path: ["secret", "create"], summary: "Create a secret from a file. Only tasks that use it can read it",
        positionals: [
            .init("NAME", "Name"), .init("FILE", "File with the data, less than 500 KB, or - for standard input"),
        ],
        options: FileCommands.createOptions)

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try await FileCommands.create(.secret, arguments, session)
    }
}
