import APIClient
import HTTP

/// Shows details of containers.
enum ContainerInspect: Command {
    static let syntax = Syntax(
        path: ["container", "inspect"], summary: "Show details of containers as JSON",
        positionals: [ContainerCall.containers])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var containers: [JSONValue] = []
        for name in arguments.positionals {
            containers.append(try await session.engine.fetch(JSONValue.self, ["containers", name, "json"]))
        }
        try session.show(containers)
    }
}
