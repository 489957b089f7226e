import APIClient
import HTTP

/// Writes the files of a container to a tar archive.
enum ContainerExport: Command {
    static let syntax = Syntax(
        path: ["container", "export"], summary: "Write the files of a container to a tar archive",
        positionals: [.init("CONTAINER", "Container name or ID, or a task such as web.1")],
        options: [.value("output", short: "o", "FILE", "File to write (default standard output)")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let output = try ArchiveOutput(arguments.value("output"), session.console)
        let response = try await session.engine.open(.get, ["containers", arguments.positionals[0], "export"])
        try await output.write(response.body)
    }
}
