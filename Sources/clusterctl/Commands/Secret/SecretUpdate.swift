import APIClient

/// Changes the value of a secret and updates the services that use it.
enum SecretUpdate: Command {
    static let syntax = Syntax(
        path: ["secret", "update"], summary: "Change the value of a secret and update the services that use it",
        positionals: [
            .init("NAME", "Name, ID or ID prefix"),
            .init("FILE", "File with the new data, or - for standard input", .optional),
        ], options: FileUpdate.options(.secret), notes: FileUpdate.notes(.secret))

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try await FileUpdate.run(.secret, arguments, in: session)
    }
}
