import APIClient
import HTTP

/// Gives a container another name.
enum ContainerRename: Command {
    static let syntax = Syntax(
        path: ["container", "rename"], summary: "Rename a container",
        positionals: [.init("CONTAINER", "Container name, ID or ID prefix"), .init("NAME", "New name")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try await session.engine.call(
            .post, ["containers", arguments.positionals[0], "rename"], query: [("name", arguments.positionals[1])])
    }
}
